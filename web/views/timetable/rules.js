// The list of rules, and the row and the menu that a rule has wherever it appears.

/** @import { View } from '../../vendor.js' */
/** @import { Rule, Schedule } from '../../model/timetable/types.js' */

import { stationName } from '../../model/stations.js';
import { isStaff, state } from '../../model/store.js';
import { count, dotted } from '../../model/text.js';
import { ALL_SONGS, nameOf, removeRule, toggleRule, tryRule } from '../../model/timetable/schedule.js';
import { byKindOfDay, whenInWords } from '../../model/timetable/when.js';
import { html, useState } from '../../vendor.js';
import { empty, More, withValue, words } from '../parts.js';
import { item, openSheetOf } from '../sheet.js';
import { openNewRule, openRule, roomName } from './rule-form.js';

const PAGE = 60;
/** A timetable with more rules than this has a search field. */
const MANY = 12;

/**
 * What a rule does and where, as in "Shuffles the folder Morning on terrace until 17:00".
 * @param {Rule} rule
 * @param {string} [until]
 */
export function detailsOf(rule, until) {
  const { rooms, station } = rule;
  const place = rooms.length ? `in ${rooms.map(roomName).join(', ')}` : station !== null && `on ${stationName(station)}`;
  const volume = rule.play !== null && rule.volume !== null && `at ${rule.volume} %`;
  return [actionInWords(rule), volume, place, until, rule.ramp && `with a fade of ${rule.ramp}`].filter(Boolean).join(' ');
}

/** @param {Rule} rule */
function actionInWords({ announce, play, play_kind, shuffle, volume }) {
  if (play === null) return announce === null ? `Sets the volume to ${volume} %` : `Plays ${announce}`;
  const verb = shuffle && play_kind !== 'radio' ? 'Shuffles' : 'Plays';
  if (play === ALL_SONGS) return `${verb} all songs`;
  const kind = play_kind && ({ artist: 'songs by', year: 'songs from' }[String(play_kind)] ?? `the ${play_kind}`);
  return [verb, kind, play.replace(/\/$/, '')].filter(Boolean).join(' ');
}

/** @param {Rule} rule */
function summaryOf(rule) {
  const { start, rest, days } = whenInWords(rule.when);
  return dotted(!rule.enabled && 'Disabled', `${start} ${rest}`.trim(), days, detailsOf(rule));
}

/** @param {string} id */
export const openRuleMenu = id =>
  openSheetOf(
    () => state.schedule?.byId.get(id),
    rule => ({ title: nameOf(rule), details: summaryOf(rule), content: state.schedule && ruleItems(state.schedule, rule) }),
  );

/**
 * @param {Schedule} schedule
 * @param {Rule} rule
 */
const ruleItems = (schedule, rule) => [
  item('edit', 'Edit', () => openRule(schedule, rule, present => dotted(present.label, summaryOf(present)))),
  item('add', 'Copy to another time', () => openNewRule(schedule, rule)),
  item('play', rule.announce === null ? 'Try it now' : schedule.words.playNow, () => tryRule(rule)),
  item('off', rule.enabled ? 'Disable' : 'Enable', () => toggleRule(rule, schedule.revision)),
  item('remove', 'Remove', () => removeRule(rule, schedule.revision)),
];

/**
 * A row that starts with a time. Only staff can open it.
 * @param {{ key: string, time?: string, title: View, details: View, open?: () => unknown, class?: string }} entry
 */
export function entry({ key, time, title, details, open, class: more = '' }) {
  const content = [time !== undefined && html`<span class="time number">${time}</span>`, words(title, details)];
  return html`<li key=${key} class="entry ${more}">
    ${
      open && isStaff()
        ? html`<button type="button" aria-haspopup="dialog" onClick=${open}>${content}</button>`
        : html`<div>${content}</div>`
    }
  </li>`;
}

/**
 * A list that grows as the user scrolls.
 * @template T
 * @param {{ items: T[], row: (item: T) => View, id?: string }} props
 */
export function LongList({ items, row, id }) {
  const [length, setLength] = useState(PAGE);
  return html`<ul id=${id} class="entries">${items.slice(0, length).map(row)}</ul>
    ${items.length > length && html`<${More} load=${() => setLength(length + PAGE)} length=${length} />`}`;
}

/** @param {Rule} rule */
export function describe(rule) {
  const { start, rest, days } = whenInWords(rule.when);
  return { time: start, title: nameOf(rule), details: dotted(!rule.enabled && 'Disabled', detailsOf(rule, rest), days) };
}

/** @param {{ schedule: Schedule }} props */
export function Rules({ schedule }) {
  const [typed, setTyped] = useState('');
  const wanted = typed.toLowerCase().split(/\s+/).filter(Boolean);
  const matches = (/** @type {Rule} */ rule) => {
    const text = Object.values(describe(rule)).join(' ').toLowerCase();
    return wanted.every(word => text.includes(word));
  };
  const rules = wanted.length ? schedule.rules.filter(matches) : schedule.rules;
  const row = (/** @type {Rule} */ rule) =>
    entry({ key: rule.id, ...describe(rule), open: () => openRuleMenu(rule.id), class: rule.enabled ? '' : 'struck' });
  if (!schedule.rules.length) return noRules();
  const groups = byKindOfDay(rules);
  return html`${
    (schedule.rules.length > MANY || typed) &&
    html`<input id="find" type="search" placeholder="Find among ${count(schedule.rules.length, 'rule')}"
      aria-label="Find a rule" value=${typed} onInput=${withValue(setTyped)} />`
  }
    <div id="rules" key=${typed}>${groups.map(
      ({ heading, rules }) => html`<section key=${heading}>
        ${groups.length > 1 && html`<h2>${heading}</h2>`}<${LongList} items=${rules} row=${row} />
      </section>`,
    )}</div>
    ${!rules.length && html`<p class="hint">No rules found.</p>`}`;
}

export const noRules = () =>
  empty(
    'calendar',
    'No rules yet',
    isStaff() &&
      'A rule plays music or an announcement, or sets the volume, at certain times. Add one, or import a spreadsheet from the ⋯ menu.',
  );
