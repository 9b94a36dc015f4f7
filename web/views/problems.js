// The site's problems: the banner that every tab shows, the full list, and the notes beside rooms and stations.

/** @import { Problem, Room } from '../model/types.js' */

import { dismissListener, isLostListener } from '../model/problems.js';
import { offlineSpeakers } from '../model/rooms.js';
import { go } from '../model/route.js';
import { isStaff, state } from '../model/store.js';
import { count } from '../model/text.js';
import { html } from '../vendor.js';
import { askToClear } from './alarm.js';
import { icon } from './icons.js';
import { button } from './parts.js';
import { askToForget, askToRemove, removalLabel } from './removal.js';
import { openSheet } from './sheet.js';

/** The banner has room for this many problems. */
const MOST_SHOWN = 3;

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
 * The button of a problem that would otherwise last until somebody uses a terminal.
 * @param {Problem} problem
 */
function action(problem) {
  const { code, room, computer } = problem;
  if (code === 'alarm_held') return button(null, 'End the alarm', askToClear);
  if (code === 'folder_unavailable')
    return button(null, 'Remove from the library', () => askToForget(computer ?? undefined), { 'aria-haspopup': 'dialog' });
  const listed = state.site.rooms.find(({ name }) => name === room);
  if (code === 'room_offline' && listed) return removalButton(listed);
  return room && isLostListener(problem) && button(null, 'Dismiss', () => dismissListener(room), { 'aria-label': `Dismiss ${room}` });
}

/** @param {Problem} problem */
function details(problem) {
  const { text, remedy, since } = problem;
  const start = new Date(since);
  const isToday = start.toDateString() === new Date().toDateString();
  const when = start.toLocaleString('en-GB', { dateStyle: isToday ? undefined : 'medium', timeStyle: 'short' });
  return html`<li class="words">
    <b>${text}</b>${isStaff() && html`<span>${remedy}</span>`}<small>Since ${when}</small>
    ${isStaff() && action(problem)}
  </li>`;
}

const openProblems = () =>
  openSheet('Problems', '', () =>
    state.site.problems.length
      ? html`<ul id="problem-list" class="stack inset">${state.site.problems.map(details)}</ul>`
      : html`<p class="inset">All of them are solved.</p>`,
  );

export function problemBanner() {
  const { problems } = state.site;
  const label = problems.length > MOST_SHOWN ? `All ${count(problems.length, 'problem')}` : 'Details';
  // Screen readers announce only changes within a region that is already there.
  return html`<div role="status">${
    problems.length > 0 &&
    html`<div id="problems" class="note alert">
      ${icon('alarm')}
      <ul>
        ${problems
          .slice(0, MOST_SHOWN)
          .map(({ text, remedy }) => html`<li><b>${text}</b> ${isStaff() && problems.length === 1 && remedy}</li>`)}
      </ul>
      ${button(null, label, openProblems, { class: 'plain', 'aria-haspopup': 'dialog' })}
    </div>`
  }</div>`;
}

/** @param {Problem[]} problems Those of one room or station. */
export const problemNotes = problems => problems.map(({ text }) => html`<p class="problem">${icon('alarm')}${text}</p>`);
