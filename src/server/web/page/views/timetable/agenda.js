// The events of today and of a week.

/** @import { Day, Occurrence, Rule, Schedule } from '../../model/timetable/types.js' */

import { pendingIf } from '../../model/commands.js';
import { replace } from '../../model/route.js';
import { isStaff, state } from '../../model/store.js';
import { count, digits, dotted } from '../../model/text.js';
import { addDays, dateOf, dayName, deviceDate, fullDate, isDate, mondayOf, roughly, shortDayName, timeOf } from '../../model/timetable/dates.js';
import { nameOf, readSchedule, silence, siteNow } from '../../model/timetable/schedule.js';
import { typeName } from '../../model/timetable/when.js';
import { html, useEffect, useState } from '../../vendor.js';
import { icon } from '../icons.js';
import { useLoad } from '../loading.js';
import { button, iconButton } from '../parts.js';
import { item, openSheet } from '../sheet.js';
import { openDay } from './days.js';
import { MissedToday } from './log.js';
import { detailsOf, entry, LongList, noRules, openRuleMenu } from './rules.js';

/** On a screen that is this wide, the days of the week stand side by side and start open. */
const WIDE = '(min-width: 1200px)';
/** Today's list starts with this many of the events that are over. */
const MOST_PAST = 2;

/**
 * @param {Rule} rule
 * @param {Occurrence} event
 */
const titleOf = (rule, { edge }) => edge === 'end' ? `End of ${nameOf(rule)}` : nameOf(rule);

/** @param {Day} day */
const kindOf = ({ type, label, silent }) => dotted(label, type !== 'normal' && typeName(type), silent && 'No bells');

/**
 * @param {Schedule} schedule
 * @param {Day} day
 * @param {Occurrence[]} events
 */
function eventList(schedule, day, events = day.events) {
  const row = (/** @type {Occurrence} */ event) => {
    const rule = schedule.byId.get(event.rule);
    const isOver = Date.parse(event.at) <= siteNow(schedule);
    return rule && entry({
      key: `${event.at} ${event.rule} ${event.edge}`, time: timeOf(event.at), title: titleOf(rule, event), details: detailsOf(rule),
      open: () => openRuleMenu(schedule, rule), class: isOver ? 'over' : '',
    });
  };
  return html`<${LongList} items=${events} row=${row} />${day.more > 0 && html`<p class="hint">${digits(day.more)} later events are not listed.</p>`}`;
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
  const when = date === today ? leftMs > 0 ? `in ${roughly(leftMs)}` : 'now' : today && date === addDays(today, 1) ? 'tomorrow' : `on ${dayName(date)}`;
  return html`<div id="next" class="words"><small>Next, ${when}</small><b><span class="number">${timeOf(next.at)}</span> ${titleOf(rule, next)}</b><small>${detailsOf(rule)}</small></div>`;
}

/** @param {{ schedule: Schedule }} props */
export function Today({ schedule }) {
  const [showsPast, setShowsPast] = useState(false);
  const day = schedule.days.find(day => day.date === schedule.today);
  if (!schedule.rules.length) return noRules();
  if (!day) return html`<p class="hint">Today’s events appear once the site knows the time.</p>`;
  const past = day.events.filter(event => Date.parse(event.at) <= siteNow(schedule)).length;
  const hidden = showsPast ? 0 : Math.max(0, past - MOST_PAST);
  const hasBells = schedule.rules.some(rule => rule.announce !== null);
  const toggle = { id: 'silence', class: pendingIf(change => change.path === 'schedule/silence') };
  return html`${isStaff() && hasBells && html`<${MissedToday} schedule=${schedule} />`}
    <div class="card next">
      <${Next} schedule=${schedule} />
      ${day.silent && html`<p class="note">The bells are off for today.</p>`}
      ${isStaff() && (hasBells || day.silent) && button(day.silent ? 'bell' : 'silent', day.silent ? 'Turn the bells back on' : 'No bells today', () => silence(day.date, !day.silent), toggle)}
    </div>
    <section id="today">
      <h2>${dayName(day.date)} ${kindOf(day) && html`<mark>${kindOf(day)}</mark>`}</h2>
      ${hidden > 0 && button(null, `Show ${count(hidden, 'earlier event')}`, () => setShowsPast(true), { class: 'plain' })}
      ${eventList(schedule, day, day.events.slice(hidden))}
      ${!day.events.length && html`<p class="hint">Nothing ${day.silent && 'else '}is planned for today.</p>`}
    </section>`;
}

/**
 * @param {Schedule} schedule
 * @param {Day} day
 */
const openDayMenu = (schedule, day) => openSheet(dayName(day.date), kindOf(day), () => [
  item(day.silent ? 'bell' : 'silent', day.silent ? 'Ring the bells after all' : 'No bells on this day', () => silence(day.date, !day.silent)),
  item('calendar', 'Change the kind of day', () => openDay(schedule, day.date)),
]);

/** @param {{ schedule: Schedule, day: Day }} props */
function DayCard({ schedule, day }) {
  const [isOpen, setOpen] = useState(matchMedia(WIDE).matches);
  const { date, events, more } = day;
  const times = [...new Set([events[0], !more && events[events.length - 1]].flatMap(event => event ? timeOf(event.at) : []))];
  const summary = events.length ? `${count(events.length + more, 'event')}, ${more ? 'from ' : ''}${times.join('–')}` : 'Nothing planned';
  return html`<li class="card day" aria-current=${date === schedule.today ? 'date' : null}>
    <header>
      <button type="button" aria-expanded=${String(isOpen)} onClick=${() => setOpen(!isOpen)}>
        <span class="words"><b>${shortDayName(date)} ${kindOf(day) && html`<mark>${kindOf(day)}</mark>`}</b><small>${summary}</small></span>
        ${events.length > 0 && icon(isOpen ? 'up' : 'down')}
      </button>
      ${isStaff() && date >= (schedule.today ?? '') && iconButton('more', `More for ${dayName(date)}`, () => openDayMenu(schedule, day), { 'aria-haspopup': 'dialog' })}
    </header>
    ${isOpen && eventList(schedule, day)}
  </li>`;
}

/** @param {{ schedule: Schedule }} props */
export function Week({ schedule }) {
  const current = mondayOf(schedule.today ?? deviceDate());
  const monday = isDate(state.route[2]) ? mondayOf(state.route[2]) : current;
  const { key, value, error } = useLoad(monday, [schedule], () => readSchedule(`?from=${monday}&days=7`));
  const show = (/** @type {string} */ date) => replace('timetable', 'week', date);
  /** @type {Schedule | null} */
  const week = value;
  return html`<div class="pager">
      ${iconButton('back', 'Previous week', () => show(addDays(monday, -7)))}
      <h2 aria-live="polite">${fullDate(monday).slice(0, -5)} – ${fullDate(addDays(monday, 6))}</h2>
      ${iconButton('forward', 'Next week', () => show(addDays(monday, 7)))}
      ${monday !== current && button(null, 'Today', () => show(current), { class: 'plain', 'aria-label': 'Today’s week' })}
    </div>
    ${error && html`<p class="hint" role="alert">${error}</p>`}
    <ol id="week" class=${key === monday ? '' : 'pending'}>${week?.days.map(day => html`<${DayCard} key=${day.date} schedule=${week} day=${day} />`)}</ol>`;
}
