// The Timetable tab: its sections, and the note that offers to set the site's clock.

/** @import { Schedule } from '../../model/timetable/types.js' */

import { linkTo } from '../../model/route.js';
import { EMPTY_SITE, isStaff, state } from '../../model/store.js';
import { dotted } from '../../model/text.js';
import { dateOf, fullDate, hasDeviceOffset, roughly } from '../../model/timetable/dates.js';
import { readSchedule, setTime, siteNow } from '../../model/timetable/schedule.js';
import { html, useEffect } from '../../vendor.js';
import { useLoad } from '../loading.js';
import { button, iconButton } from '../parts.js';
import { Today, Week } from './agenda.js';
import { SpecialDays } from './days.js';
import { Log } from './log.js';
import { openNewRule } from './rule-form.js';
import { Rules } from './rules.js';
import { openSetup } from './setup.js';

const SECTIONS = [
  { id: 'today', label: 'Today', view: Today },
  { id: 'week', label: 'Week', view: Week },
  { id: 'rules', label: 'Rules', view: Rules },
  { id: 'days', label: 'Special days', view: SpecialDays },
  { id: 'log', label: 'Log', view: Log },
];
/** The site's report does not say when the date or the log change, so the timetable is loaded at least this often. */
const REFRESH_MS = 60000;
/** It is also loaded this long after each event, when the rooms have logged it. */
const AFTER_EVENT_MS = 1500;
/** A smaller difference between two clocks may be the time that the response took. */
const MOST_APART_MS = 20000;

/** Loads the timetable, and again whenever it may have changed. */
function useSchedule() {
  const key = state.site === EMPTY_SITE ? '' : 'schedule';
  const { value, error, reload } = useLoad(
    key,
    [JSON.stringify([state.site.revision, state.site.timetable, state.site.rooms.map(room => room.online)])],
    readSchedule,
  );
  /** @type {Schedule | null} */
  const schedule = value;
  useEffect(() => {
    const untilNextMs = schedule?.next ? Math.max(0, Date.parse(schedule.next.at) - siteNow(schedule)) + AFTER_EVENT_MS : Infinity;
    const refresh = () => document.hidden || reload();
    const timer = setInterval(refresh, Math.min(untilNextMs, REFRESH_MS));
    document.addEventListener('visibilitychange', refresh);
    return () => {
      clearInterval(timer);
      document.removeEventListener('visibilitychange', refresh);
    };
  }, [schedule]);
  return { schedule, error, reload };
}

/**
 * @param {Schedule} schedule
 * @param {() => void} reload
 */
function clockNote({ clock, aheadMs }, reload) {
  if (clock.trusted && Math.abs(aheadMs) < MOST_APART_MS) return null;
  const here = new Date().toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'short' });
  const trouble = clock.trusted
    ? `The site’s clock is ${roughly(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'} this device’s. The timetable follows the site’s clock.`
    : 'No rule applies until you set the time, because no computer has a time server or a battery clock.';
  return html`<div id="clock" class="note alert stack" role="alert">
    ${!state.site.problems.some(({ code }) => code === 'clock_untrusted') && html`<b>${trouble}</b>`}
    ${clock.source === 'ntp' && html`<span>The site got its time from a time server, so check this device first.</span>`}
    ${
      isStaff() &&
      html`<span>This device says ${here}.</span>
        ${button('clock', 'Use this device’s time', () => setTime().then(reload), { class: 'filled' })}`
    }
  </div>`;
}

/** @param {Schedule} schedule */
function zoneNote({ zone, clock }) {
  const text = dotted(
    zone && `Times are in ${zone.replaceAll('_', ' ')}${hasDeviceOffset(clock.now) ? '' : ', which is not this device’s zone'}`,
    zone && clock.trusted && `the site’s clock says ${clock.now.slice(11, 16)} on ${fullDate(dateOf(clock.now))}`,
  );
  return text && html`<p id="zone" class="hint"><small>${text}</small></p>`;
}

export function Tab() {
  const { schedule, error, reload } = useSchedule();
  const section = SECTIONS.find(({ id }) => id === state.route[1]) ?? SECTIONS[0];
  return html`<div class="timetable ${section.id === 'week' ? 'wide' : ''}">
    <header class="title">
      <h1>Timetable</h1>
      ${isStaff() && iconButton('more', 'More for the timetable', openSetup, { 'aria-haspopup': 'dialog' })}
    </header>
    <nav class="switch sections" aria-label="Timetable">
      ${SECTIONS.map(
        ({ id, label }) => html`<a href=${linkTo('timetable', id)} aria-current=${id === section.id ? 'page' : null}>${label}</a>`,
      )}
    </nav>
    ${
      schedule
        ? html`${clockNote(schedule, reload)}
          ${
            isStaff() &&
            (section.id === 'rules' || (section.id === 'today' && !schedule.rules.length)) &&
            html`<div class="tools">${button('add', 'Add a rule', () => openNewRule(schedule), { class: 'filled' })}</div>`
          }
          <${section.view} schedule=${schedule} />
          ${zoneNote(schedule)}`
        : error
          ? html`<p class="hint" role="alert">${error}</p>${button(null, 'Try again', reload, { class: 'more' })}`
          : html`<p class="hint pending">Loading…</p>`
    }
  </div>`;
}
