// Loads the modules of the Timetable tab when it is first opened, which keeps them out of the first load.

/** @import { View } from '../vendor.js' */

import { handOver } from '../model/hand-over.js';
import { isVisiting, nodeOrigin } from '../model/node.js';
import { update } from '../model/store.js';
import { html, useEffect } from '../vendor.js';
import { button } from './parts.js';

/** @type {() => View} */
let Tab = () => html`<p class="hint pending">Loading…</p>`;

/** A browser does not try a failed import again, and the node may have another release by now. */
const Failure = () => html`<p class="hint" role="alert">The timetable could not be loaded.</p>
  ${button(null, 'Reload the page', () => isVisiting() ? handOver(nodeOrigin()) : location.reload(), { class: 'more' })}`;

export async function loadTimetable() {
  Tab = await import('./timetable/tab.js').then(module => module.Tab, () => Failure);
  update();
}

export function Timetable() {
  useEffect(() => { loadTimetable(); }, []);
  return html`<${Tab} />`;
}
