// The site's problems: the banner that every tab shows, the full list, and the notes beside rooms and stations.

/** @import { Problem, Source } from '../model/types.js' */

import { forgetFolders } from '../model/library.js';
import { dismissListener, isLostListener } from '../model/problems.js';
import { get } from '../model/requests.js';
import { isStaff, state } from '../model/store.js';
import { count, dotted } from '../model/text.js';
import { html } from '../vendor.js';
import { askToClear } from './alarm.js';
import { icon } from './icons.js';
import { useJson } from './loading.js';
import { button, words } from './parts.js';
import { item, openSheet } from './sheet.js';

/** The banner has room for this many problems. */
const MOST_SHOWN = 3;

/** The node forgets all folders that are away at once, so this lists them. One that only hangs is not among them. */
function AwayFolders() {
  const { value, error } = useJson(get('library'), state.site.library.revision);
  if (!value) return html`<p class="inset">${error || 'Loading…'}</p>`;
  /** @type {Source[]} */
  const away = value.sources.filter((/** @type {Source} */ source) => !source.available);
  if (!away.length) return html`<p class="inset">No folder is away. One that does not respond cannot be removed here.</p>`;
  return [
    html`<ul id="away" class="stack inset">
      ${away.map(({ folder, computer, songs }) => html`<li>${words(folder || 'Files', dotted(computer, count(songs, 'song')))}</li>`)}
    </ul>`,
    item('remove', away.length > 1 ? 'Remove all of them' : 'Remove it', forgetFolders),
  ];
}

const askToForget = () =>
  openSheet(
    'Remove from the library?',
    'No file is deleted, and a folder that comes back is listed again.',
    () => html`<${AwayFolders} />`,
  );

/**
 * The button of a problem that would otherwise last until somebody uses a terminal.
 * @param {Problem} problem
 */
function action(problem) {
  const { code, room } = problem;
  if (code === 'alarm_held') return button(null, 'End the alarm', askToClear);
  if (code === 'folder_unavailable') return button(null, 'Remove from the library', askToForget, { 'aria-haspopup': 'dialog' });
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
