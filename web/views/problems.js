// The site's problems: the banner for the urgent ones, the notes on their tabs and beside rooms, and the full list.

/** @import { Problem, Room } from '../model/types.js' */

import { chooseStation } from '../model/events.js';
import { dismissListener, isLostListener, isUrgent, tabOf } from '../model/problems.js';
import { makeAudible, offlineSpeakers } from '../model/rooms.js';
import { go, linkTo } from '../model/route.js';
import { isGuest, isStaff, state } from '../model/store.js';
import { count } from '../model/text.js';
import { html } from '../vendor.js';
import { askToClear } from './alarm.js';
import { icon } from './icons.js';
import { button } from './parts.js';
import { askToForget, askToRemove, removalLabel } from './removal.js';
import { closeSheet, openSheet } from './sheet.js';

/** The banner has room for this many problems. */
const MOST_SHOWN = 3;
/** The buttons of these problems remove something. That is rarely the remedy, so only the full list offers them. */
const REMOVING = ['room_offline', 'folder_unavailable'];
/** The label and the address of the view in which staff solve a problem. @type {Partial<Record<Problem['code'], string[]>>} */
const LINKS = {
  radio_unreachable: ['Open the radios', 'library', 'radios'],
  playlist_incomplete: ['Open the playlists', 'library', 'playlists'],
  files_left_out: ['Show the files', 'settings', 'left-out'],
  music_cannot_start: ['Open the rules', 'timetable', 'rules'],
  bell_rang_early: ['Open the rules', 'timetable', 'rules'],
  rule_unheard: ['Open the rules', 'timetable', 'rules'],
  cannot_ring: ['Open the timetable', 'timetable'],
  clock_untrusted: ['Set the time', 'timetable'],
  clock_wrong: ['Open the timetable', 'timetable'],
  edit_overruled: ['Open the settings', 'settings'],
};

/** @param {string[]} link A label, and the parts of an address. */
const linkButton = ([label, ...route]) => html`<a class="pill" href=${linkTo(...route)} onClick=${closeSheet}>${label}</a>`;

/** @param {string} station `-` for the unnamed one. */
function openQueue(station) {
  chooseStation(station === '-' ? null : station);
  go('playing');
}

/**
 * The button for a resident that is offline. A problem does not name its speaker, so the user chooses among several in the settings.
 * @param {Room} room
 */
function removalButton(room) {
  const [speaker, ...others] = offlineSpeakers(room);
  if (others.length) return button(null, 'Open its settings', () => go('settings', 'rooms', room.id));
  return speaker && button(null, removalLabel(room), () => askToRemove(room, speaker), { 'aria-haspopup': 'dialog' });
}

/**
 * The button or link that solves a problem, if the page can.
 * @param {Problem} problem
 */
function action(problem) {
  const { code, room, computer, station } = problem;
  if (code === 'alarm_held') return button(null, 'End the alarm', askToClear);
  if (code === 'folder_unavailable')
    return button(null, 'Remove from the library', () => askToForget(computer ?? undefined), { 'aria-haspopup': 'dialog' });
  const listed = state.site.rooms.find(({ name }) => name === room);
  if (code === 'room_offline' && listed) return removalButton(listed);
  if (code === 'room_muted' && listed) return button('loud', `Unmute ${room}`, () => makeAudible(listed));
  if (code === 'no_device' && listed) return linkButton(['Choose a device', 'settings', 'rooms', listed.id]);
  if (code === 'songs_unavailable' && station) return button(null, 'Open the queue', () => openQueue(station));
  if (code === 'cannot_ring' && state.site.max_volume_percent === 0) return linkButton(['Raise the volume limit', 'settings']);
  if (LINKS[code]) return linkButton(LINKS[code]);
  return room && isLostListener(problem) && button(null, 'Dismiss', () => dismissListener(room), { 'aria-label': `Dismiss ${room}` });
}

/**
 * The link to the settings of an offline room, where a new computer can take its place.
 * @param {Problem} problem
 */
function replaceLink({ code, room }) {
  const listed = code === 'room_offline' && state.site.rooms.find(({ name }) => name === room);
  return listed && offlineSpeakers(listed).length > 0 && linkButton(['Replace its computer', 'settings', 'rooms', listed.id]);
}

/** @param {Problem} problem */
const shortcut = problem => isStaff() && (REMOVING.includes(problem.code) ? replaceLink(problem) : action(problem));

/** @param {Problem} problem */
function details(problem) {
  const { text, since } = problem;
  const start = new Date(since);
  const isToday = start.toDateString() === new Date().toDateString();
  const when = start.toLocaleString('en-GB', { dateStyle: isToday ? undefined : 'medium', timeStyle: 'short' });
  return html`<li class="words">
    <b>${text}</b>${isStaff() && html`<span>${problem.plain_remedy}</span>`}
    <small>${!isUrgent(problem) && html`<mark>Note</mark>`}Since ${when}</small>
    ${isStaff() && [replaceLink(problem), action(problem)]}
  </li>`;
}

/**
 * @param {string} title
 * @param {() => Problem[]} read
 */
const openList = (title, read) =>
  openSheet(title, '', () =>
    read().length
      ? html`<ul id="problem-list" class="stack inset">${read().map(details)}</ul>`
      : html`<p class="inset">All of them are solved.</p>`,
  );

/** Guests can do nothing about problems, and the list is stale while no node answers. */
const shownProblems = () => (!state.role || isGuest() || state.outage ? [] : state.site.problems);

export function problemBanner() {
  const urgent = shownProblems().filter(isUrgent);
  const label = urgent.length > MOST_SHOWN ? `All ${count(urgent.length, 'problem')}` : 'Details';
  const line = (/** @type {Problem} */ problem) =>
    html`<li><p><b>${problem.text}</b> ${isStaff() && urgent.length === 1 && problem.plain_remedy}</p>${shortcut(problem)}</li>`;
  // Screen readers announce only changes within a region that is already there.
  return html`<div role="status">${
    urgent.length > 0 &&
    html`<div id="problems" class="note alert">
      ${icon('alarm')}
      <ul>${urgent.slice(0, MOST_SHOWN).map(line)}</ul>
      ${button(null, label, () => openList('Problems', () => state.site.problems), { class: 'plain', 'aria-haspopup': 'dialog' })}
    </div>`
  }</div>`;
}

/**
 * One quiet line, which opens the notes of a tab.
 * @param {string} tab
 */
export function tabNotes(tab) {
  const read = () => shownProblems().filter(problem => !isUrgent(problem) && tabOf(problem) === tab);
  const notes = read();
  return (
    notes.length > 0 &&
    html`<button id="notes" type="button" aria-haspopup="dialog" onClick=${() => openList('Notes', read)}>
      <b>${count(notes.length, 'note')}</b><small>${notes[0].text}</small>${icon('forward')}
    </button>`
  );
}

/** @param {Problem[]} problems Those of one room or station. */
export const problemNotes = problems =>
  problems.map(problem => {
    if (isUrgent(problem)) return html`<p class="problem">${icon('alarm')}${problem.text}</p>`;
    const open = () => openList('Notes', () => state.site.problems.filter(({ text }) => text === problem.text));
    return html`<p class="problem quiet">
      ${problem.text}${button(null, 'Details', open, { class: 'plain', 'aria-haspopup': 'dialog' })}
    </p>`;
  });
