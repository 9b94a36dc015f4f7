// The log of the bells or announcements, which the node gathers from the rooms.

/** @import { Bell, Outcome, Schedule } from '../../model/timetable/types.js' */
/** @import { Words } from '../../model/timetable/words.js' */

import { get } from '../../model/requests.js';
import { linkTo } from '../../model/route.js';
import { state } from '../../model/store.js';
import { count, dotted, warningsOf } from '../../model/text.js';
import { dateOf, dayName, timeOf } from '../../model/timetable/dates.js';
import { capital } from '../../model/timetable/when.js';
import { html, useEffect, useState } from '../../vendor.js';
import { checkbox } from '../fields.js';
import { useJson } from '../loading.js';
import { button, empty } from '../parts.js';
import { entry } from './rules.js';

const [FEWEST, MOST] = [100, 1000];
/** More rooms than this with the same outcome are counted instead of named, unless they missed the bell. */
const MOST_NAMED = 4;
/** A room that has just come back needs a few seconds to log the bells that it missed. */
const ASK_AGAIN_MS = 5000;
const OUTCOMES = { missed: 'Missed in', unknown: 'No report from', muted: 'Muted in' };

/** @param {Bell} bell */
const isMissed = bell => bell.rooms.some(room => room.outcome === 'missed');

/**
 * A line for each outcome and reason, the worst first.
 * @param {Outcome[]} rooms
 * @param {Words} words
 */
const outcomeLines = (rooms, words) =>
  Object.entries({ ...OUTCOMES, rang: words.played }).flatMap(([outcome, verb]) => {
    const alike = rooms.filter(room => room.outcome === outcome);
    return [...new Set(alike.map(room => room.reason))].map(reason => {
      const names = alike.filter(room => room.reason === reason).map(room => room.name);
      const where = outcome === 'rang' && names.length > MOST_NAMED ? count(names.length, 'room') : names.join(', ');
      return html`<span class="outcome ${outcome}">${verb} ${where}${reason && `: ${reason}`}</span>`;
    });
  });

/**
 * @param {Bell} bell
 * @param {number} index
 * @param {Words} words
 */
const row = (bell, index, words) =>
  entry({
    key: `${bell.at} ${index}`,
    time: timeOf(bell.at),
    title: dotted(bell.label, bell.sound),
    details: outcomeLines(bell.rooms, words),
    class: isMissed(bell) ? 'alert' : '',
  });

/**
 * Loads the log with the schedule, which is loaded after every bell, and again while a room that is online has not reported.
 * @param {Schedule} schedule
 * @param {number} limit
 */
function useLog(schedule, limit) {
  const loaded = useJson(get('schedule/log', { limit }), schedule);
  useEffect(() => {
    const isAwaited = (/** @type {Outcome} */ { name, outcome }) =>
      outcome === 'unknown' && state.site.rooms.some(room => room.name === name && room.online);
    if (document.hidden || !loaded.value?.bells.some(bell => bell.rooms.some(isAwaited))) return;
    const timer = setTimeout(loaded.reload, ASK_AGAIN_MS);
    return () => clearTimeout(timer);
  }, [loaded.value]);
  return loaded;
}

/** @param {{ schedule: Schedule }} props */
export function Log({ schedule }) {
  const [limit, setLimit] = useState(FEWEST);
  const [onlyMissed, setOnlyMissed] = useState(false);
  const { value, error } = useLog(schedule, limit);
  if (!value) return error ? html`<p class="hint" role="alert">${error}</p>` : html`<p class="hint pending">Asking the rooms…</p>`;
  const log = /** @type {{ bells: Bell[], warnings: string[] }} */ (value);
  const [{ bells }, warnings] = [log, warningsOf(log)];
  const [missed, { words }] = [bells.filter(isMissed), schedule];
  const shown = onlyMissed && missed.length ? missed : bells;
  return html`<div id="log">
    ${warnings.map(warning => html`<p class="note">${capital(warning)}</p>`)}
    ${missed.length > 0 && checkbox(`Only missed ${words.one}s (${missed.length})`, onlyMissed, setOnlyMissed)}
    ${[...new Set(shown.map(bell => dateOf(bell.at)))].map(
      date => html`<section key=${date}>
        <h2>${dayName(date)}</h2>
        <ul class="entries">${shown.filter(bell => dateOf(bell.at) === date).map((bell, index) => row(bell, index, words))}</ul>
      </section>`,
    )}
    ${
      !bells.length &&
      empty('clock', `${words.none} yet`, `The log shows in which rooms each ${words.one} was heard, and where it was missed.`)
    }
    ${bells.length >= limit && limit < MOST && button(null, `Show older ${words.one}s`, () => setLimit(MOST), { class: 'more' })}
  </div>`;
}

/** @param {{ schedule: Schedule }} props */
export function MissedToday({ schedule }) {
  /** @type {Bell[]} */
  const bells = useLog(schedule, FEWEST).value?.bells ?? [];
  const today = bells.filter(bell => dateOf(bell.at) === schedule.today);
  const missed = today.filter(isMissed).length;
  const unreported = new Set(
    today
      .flatMap(bell => bell.rooms)
      .filter(room => room.outcome === 'unknown')
      .map(room => room.name),
  ).size;
  const warnings = [
    missed > 0 && `${count(missed, schedule.words.one)} ${missed === 1 ? 'was' : 'were'} missed today.`,
    unreported > 0 && `${count(unreported, 'room')} did not report all of today’s ${schedule.words.one}s.`,
  ].filter(Boolean);
  return (
    warnings.length > 0 &&
    html`<p id="missed" class="note alert">
      ${warnings.join(' ')} <a href=${linkTo('timetable', 'log')}>See the log</a>
    </p>`
  );
}
