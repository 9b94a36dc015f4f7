// The Timetable tab: its sections, the notes about the clock and other trouble, and the way to start the alarm.

/** @import { Schedule } from '../../model/timetable/types.js' */

import { linkTo } from '../../model/route.js';
import { EMPTY_SITE, isStaff, state } from '../../model/store.js';
import { count, dotted } from '../../model/text.js';
import { dateOf, fullDate, hasDeviceOffset, roughly } from '../../model/timetable/dates.js';
import { readSchedule, setTime, siteNow, startAlarm } from '../../model/timetable/schedule.js';
import { capital } from '../../model/timetable/when.js';
import { html, useEffect } from '../../vendor.js';
import { useLoad } from '../loading.js';
import { button, iconButton } from '../parts.js';
import { Form, openSheet } from '../sheet.js';
import { Today, Week } from './agenda.js';
import { SpecialDays } from './days.js';
import { input, select, useFields } from './fields.js';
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
/** The site's report does not say when the date, the warnings or the log change, so the timetable is loaded at least this often. */
const REFRESH_MS = 60000;
/** It is also loaded this long after each event, when the rooms have logged it. */
const AFTER_EVENT_MS = 1500;
/** A smaller difference between two clocks may be the time that the response took. */
const MOST_APART_MS = 20000;
/** More warnings than this are folded away. */
const MOST_WARNINGS = 2;

/** Loads the timetable, and again whenever it may have changed. */
function useSchedule() {
  const key = state.site === EMPTY_SITE ? '' : 'schedule';
  const { value, error, reload } = useLoad(key, [JSON.stringify([state.site.timetable, state.site.rooms.map(room => room.online)])], readSchedule);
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
 * Names the rooms in which the alarm cannot sound.
 * @param {Schedule | null} schedule
 */
const alarmWarnings = schedule => schedule?.alarm_warnings.map(warning => html`<p class="note alert">${capital(warning)}</p>`);

/** It works at once, without waiting for the sounds and the warnings. */
function AlarmForm() {
  /** @type {Schedule | null} */
  const schedule = useLoad('schedule', [], readSchedule).value;
  const [{ sound, volume }, set] = useFields({ sound: 'siren', volume: '100' });
  return html`<${Form} class="alarming" verb="Yes, sound the alarm" submit=${() => startAlarm(sound, Number(volume))}>
    <p>It repeats in every room, even those that are muted or off, until somebody ends it.</p>
    ${alarmWarnings(schedule)}
    <div class="pair">
      ${select('Sound', sound, sound => set({ sound }), 'sound', schedule?.sounds.map(({ name }) => [name]) ?? [])}
      ${input('Volume, in per cent', volume, volume => set({ volume }), { name: 'volume', type: 'number', min: 1, max: 100, required: true })}
    </div>
    <small>lanradio is not a certified safety system.</small>
  <//>`;
}

const openAlarm = () => openSheet('Sound the alarm?', '', () => html`<${AlarmForm} />`);

/**
 * @param {Schedule} schedule
 * @param {() => void} reload
 */
function clockNote({ clock, aheadMs }, reload) {
  if (clock.trusted && Math.abs(aheadMs) < MOST_APART_MS) return null;
  const here = new Date().toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'short' });
  const trouble = clock.trusted
    ? `The site’s clock is ${roughly(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'} this device’s. Bells follow the site’s clock.`
    : 'Nothing rings, because no computer knows the time: none has a time server or a battery clock.';
  return html`<div id="clock" class="note alert stack" role="alert">
    <b>${trouble}</b>
    ${clock.source === 'ntp' && html`<span>The site got its time from a time server, so check this device first.</span>`}
    ${isStaff() && html`<span>This device says ${here}.</span>${button('clock', 'Use this device’s time', () => setTime().then(reload), { class: 'filled' })}`}
  </div>`;
}

/** @param {string[]} warnings */
function warningNotes(warnings) {
  const notes = warnings.map(warning => html`<p class="note">${capital(warning)}</p>`);
  return html`<div id="warnings">${notes.length > MOST_WARNINGS ? html`<details class="note"><summary>${count(notes.length, 'warning')}</summary>${notes}</details>` : notes}</div>`;
}

/** @param {Schedule} schedule */
function zoneNote({ zone, clock }) {
  const text = dotted(zone && `Times are in ${zone.replaceAll('_', ' ')}${hasDeviceOffset(clock.now) ? '' : ', which is not this device’s zone'}`,
    zone && clock.trusted && `the site’s clock says ${clock.now.slice(11, 16)} on ${fullDate(dateOf(clock.now))}`);
  return text && html`<p id="zone" class="hint"><small>${text}</small></p>`;
}

export function Tab() {
  const { schedule, error, reload } = useSchedule();
  const section = SECTIONS.find(({ id }) => id === state.route[1]) ?? SECTIONS[0];
  return html`<div class="timetable ${section.id === 'week' ? 'wide' : ''}">
    <header class="title">
      <h1>Timetable</h1>
      ${isStaff() && !state.site.timetable?.alarm && button('alarm', 'Alarm', openAlarm, { class: 'alert', 'aria-haspopup': 'dialog' })}
      ${isStaff() && schedule && iconButton('more', 'More for the timetable', () => openSetup(schedule), { 'aria-haspopup': 'dialog' })}
    </header>
    <nav class="switch sections" aria-label="Timetable">
      ${SECTIONS.map(({ id, label }) => html`<a href=${linkTo('timetable', id)} aria-current=${id === section.id ? 'page' : null}>${label}</a>`)}
    </nav>
    ${schedule ? html`${isStaff() && state.site.timetable?.alarm && alarmWarnings(schedule)}
        ${clockNote(schedule, reload)}
        ${isStaff() && schedule.clock.trusted && ['today', 'rules'].includes(section.id) && warningNotes(schedule.warnings)}
        ${isStaff() && (section.id === 'rules' || section.id === 'today' && !schedule.rules.length)
          && html`<div class="tools">${button('add', 'Add a rule', () => openNewRule(schedule), { class: 'filled' })}</div>`}
        <${section.view} schedule=${schedule} />
        ${zoneNote(schedule)}`
      : error ? html`<p class="hint" role="alert">${error}</p>${button(null, 'Try again', reload, { class: 'more' })}` : html`<p class="hint pending">Loading…</p>`}
  </div>`;
}
