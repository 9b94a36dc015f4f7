// The events of today and of a week.

/** @import { Day, Occurrence, Rule, Schedule } from '../../model/timetable/types.js' */

import { pendingIf } from '../../model/commands.js';
import { replace } from '../../model/route.js';
import { isStaff, state } from '../../model/store.js';
import { count, digits, dotted } from '../../model/text.js';
import {
  addDays,
  dateOf,
  dayName,
  deviceDate,
  fullDate,
  isDate,
  mondayOf,
  roughly,
  shortDayName,
  timeOf,
} from '../../model/timetable/dates.js';
import { nameOf, readSchedule, silence, siteNow } from '../../model/timetable/schedule.js';
import { typeName } from '../../model/timetable/when.js';
import { html, useEffect, useState } from '../../vendor.js';
import { icon } from '../icons.js';
import { useLatest, useLoad } from '../loading.js';
import { button, iconButton } from '../parts.js';
import { item, openSheetOf } from '../sheet.js';
import { openDay } from './days.js';
import { MissedToday } from './log.js';
import { detailsOf, entry, LongList, noRules, openRuleMenu } from './rules.js';

/**
 * An event, with the end of its span if that is on the same day. With `times`, it stands for that many events, the last at `until`.
 * @typedef {Occurrence & { until?: string, times?: number }} Block
 */

/** On a screen that is this wide, the days of the week stand side by side and start open. */
const WIDE = '(min-width: 1200px)';
/** Today's list starts with this many of the events that are over. */
const MOST_PAST = 2;

/**
 * @param {Rule} rule
 * @param {Occurrence} event
 */
const titleOf = (rule, { edge }) => (edge === 'end' ? `End of ${nameOf(rule)}` : nameOf(rule));

/**
 * @param {Schedule} schedule
 * @param {Day} day
 */
function kindOf({ words }, { type, label, silent }) {
  return dotted(label, type !== 'normal' && typeName(type), silent && words.none);
}

/**
 * A day's events, with each span that starts and ends on that day as one.
 * @param {Day} day
 */
function blocksOf({ events }) {
  /** @type {Block[]} */
  const blocks = [];
  /** The latest start of each rule. @type {Map<string, Block>} */
  const starts = new Map();
  for (const event of events) {
    const start = event.edge === 'end' ? starts.get(event.rule) : undefined;
    if (start) {
      start.until = event.at;
    } else {
      blocks.push({ ...event });
      starts.set(event.rule, blocks[blocks.length - 1]);
    }
  }
  return blocks;
}

/**
 * Makes one block of each announcement that repeats.
 * @param {Schedule} schedule
 * @param {Block[]} blocks
 */
function folded({ byId }, blocks) {
  /** @type {Map<string | Block, Block>} */
  const kept = new Map();
  for (const block of blocks) {
    const key = byId.get(block.rule)?.announce ? block.rule : block;
    const first = kept.get(key);
    kept.set(key, first ? { ...first, until: block.at, times: (first.times ?? 1) + 1 } : block);
  }
  return [...kept.values()];
}

/**
 * For the music that is due now, whether it plays. Staff may have chosen something else.
 * @param {Schedule} schedule
 * @param {Block} block
 */
function statusOf(schedule, { rule, edge, at, until }) {
  const station = state.site.stations.find(({ hours }) => hours?.rule === rule);
  const isPast = (/** @type {string} */ time) => Date.parse(time) <= siteNow(schedule);
  const isDue = edge === 'end' ? !isPast(at) : isPast(at) && !(until && isPast(until));
  if (!station || !isDue || dateOf(at) !== schedule.today) return null;
  return html`<mark>${station.hours?.playing && !station.paused ? 'Playing' : 'Not playing now'}</mark>`;
}

/**
 * @param {Schedule} schedule
 * @param {Block} block
 */
const isOver = (schedule, { at, until = at }) => Date.parse(until) <= siteNow(schedule);

/**
 * @param {Schedule} schedule
 * @param {Day} day
 * @param {Block[]} blocks
 */
function eventList(schedule, day, blocks) {
  const row = (/** @type {Block} */ block) => {
    const rule = schedule.byId.get(block.rule);
    return (
      rule &&
      entry({
        key: `${block.at} ${block.rule} ${block.edge}`,
        time: timeOf(block.at),
        title: titleOf(rule, block) + (block.times ? `, ${count(block.times, 'time')}` : ''),
        details: [statusOf(schedule, block), detailsOf(rule, block.until && `until ${timeOf(block.until)}`)],
        open: () => openRuleMenu(rule.id),
        class: isOver(schedule, block) ? 'over' : '',
      })
    );
  };
  return html`<${LongList} items=${blocks} row=${row} />
    ${day.more > 0 && html`<p class="hint">${digits(day.more)} later events are not listed.</p>`}`;
}

/** @param {{ schedule: Schedule }} props */
function Next({ schedule }) {
  const [, setTicks] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => document.hidden || setTicks(ticks => ticks + 1), 1000);
    return () => clearInterval(timer);
  }, []);
  const { next, today } = schedule;
  const rule = next && schedule.byId.get(next.rule);
  if (!next || !rule) return html`<div id="next" class="words"><small>Next</small><b>Nothing is planned</b></div>`;
  const [date, leftMs] = [dateOf(next.at), Date.parse(next.at) - siteNow(schedule)];
  const when =
    date === today
      ? leftMs > 0
        ? `in ${roughly(leftMs)}`
        : 'now'
      : today && date === addDays(today, 1)
        ? 'tomorrow'
        : `on ${dayName(date)}`;
  return html`<div id="next" class="words">
    <small>Next, ${when}</small>
    <b><span class="number">${timeOf(next.at)}</span> ${titleOf(rule, next)}</b>
    <small>${detailsOf(rule)}</small>
  </div>`;
}

/** @param {{ schedule: Schedule }} props */
export function Today({ schedule }) {
  const [showsPast, setShowsPast] = useState(false);
  const day = schedule.days.find(day => day.date === schedule.today);
  if (!schedule.rules.length) return noRules();
  if (!day) return html`<p class="hint">Today’s events appear once the site knows the time.</p>`;
  const [blocks, { one }] = [blocksOf(day), schedule.words];
  const hidden = new Set(showsPast ? [] : blocks.filter(block => isOver(schedule, block)).slice(0, -MOST_PAST));
  const hasSounds = schedule.rules.some(rule => rule.announce !== null);
  const toggle = { id: 'silence', class: pendingIf(change => change.route === 'schedule/silence') };
  return html`${isStaff() && hasSounds && html`<${MissedToday} schedule=${schedule} />`}
    <div class="card next">
      <${Next} schedule=${schedule} />
      ${day.silent && html`<p class="note">The ${one}s are off for today.</p>`}
      ${
        isStaff() &&
        (hasSounds || day.silent) &&
        button(
          day.silent ? 'loud' : 'muted',
          day.silent ? `Turn the ${one}s back on` : `Silence today’s ${one}s`,
          () => silence(schedule, day.date, !day.silent),
          toggle,
        )
      }
    </div>
    <section id="today">
      <h2>${dayName(day.date)} ${kindOf(schedule, day) && html`<mark>${kindOf(schedule, day)}</mark>`}</h2>
      ${hidden.size > 0 && button(null, `Show ${count(hidden.size, 'earlier event')}`, () => setShowsPast(true), { class: 'plain' })}
      ${eventList(
        schedule,
        day,
        blocks.filter(block => !hidden.has(block)),
      )}
      ${!day.events.length && html`<p class="hint">Nothing ${day.silent && 'else '}is planned for today.</p>`}
    </section>`;
}

/** @param {{ schedule: Schedule, day: Day }} shown */
const dayMenu = ({ schedule, day }) => ({
  title: dayName(day.date),
  details: kindOf(schedule, day),
  content: [
    item(day.silent ? 'loud' : 'muted', day.silent ? schedule.words.playAgain : `Silence this day’s ${schedule.words.one}s`, () =>
      silence(schedule, day.date, !day.silent),
    ),
    item('calendar', 'Change the kind of day', () => openDay(schedule, day.date)),
  ],
});

/** @param {{ schedule: Schedule, day: Day }} props */
function DayCard({ schedule, day }) {
  const [isOpen, setOpen] = useState(matchMedia(WIDE).matches);
  const latest = useLatest({ schedule, day }, [schedule]);
  const [{ date, events, more }, blocks] = [day, blocksOf(day)];
  const times = [...new Set([events[0], !more && events[events.length - 1]].flatMap(event => (event ? timeOf(event.at) : [])))];
  const summary = events.length ? `${count(blocks.length + more, 'event')}, ${more ? 'from ' : ''}${times.join('–')}` : 'Nothing planned';
  return html`<li class="card day" aria-current=${date === schedule.today ? 'date' : null}>
    <header>
      <button type="button" aria-expanded=${String(isOpen)} onClick=${() => setOpen(!isOpen)}>
        <span class="words">
          <b>${shortDayName(date)} ${kindOf(schedule, day) && html`<mark>${kindOf(schedule, day)}</mark>`}</b><small>${summary}</small>
        </span>
        ${events.length > 0 && icon(isOpen ? 'up' : 'down')}
      </button>
      ${
        isStaff() &&
        date >= (schedule.today ?? '') &&
        iconButton('more', `More for ${dayName(date)}`, () => openSheetOf(() => latest.current, dayMenu), { 'aria-haspopup': 'dialog' })
      }
    </header>
    ${isOpen && eventList(schedule, day, folded(schedule, blocks))}
  </li>`;
}

/** @param {{ schedule: Schedule }} props */
export function Week({ schedule }) {
  const current = mondayOf(schedule.today ?? deviceDate());
  const monday = isDate(state.route[2]) ? mondayOf(state.route[2]) : current;
  const { key, value: week, error } = useLoad(monday, [schedule], () => readSchedule({ from: monday, days: 7 }));
  const show = (/** @type {string} */ date) => replace('timetable', 'week', date);
  return html`<div class="pager">
      ${iconButton('back', 'Previous week', () => show(addDays(monday, -7)))}
      <h2 aria-live="polite">${fullDate(monday).slice(0, -5)} – ${fullDate(addDays(monday, 6))}</h2>
      ${iconButton('forward', 'Next week', () => show(addDays(monday, 7)))}
      ${monday !== current && button(null, 'Today', () => show(current), { class: 'plain', 'aria-label': 'Today’s week' })}
    </div>
    ${error && html`<p class="hint" role="alert">${error}</p>`}
    <ol id="week" class=${key === monday ? '' : 'pending'}>
      ${week?.days.map(day => html`<${DayCard} key=${day.date} schedule=${week} day=${day} />`)}
    </ol>`;
}
