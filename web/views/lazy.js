// The tabs and controls whose modules are loaded when they are first opened, which keeps them out of the first load.

/** @import { View } from '../vendor.js' */
/** @import { Room } from '../model/types.js' */

import { findNode, isVisiting, reload } from '../model/node.js';
import { update } from '../model/store.js';
import { html, useEffect } from '../vendor.js';
import { button } from './parts.js';

/** A browser does not try a failed import again, and the node may have another release by now. */
function Failure() {
  const text = isVisiting() ? 'This tab opens once the page has moved to another computer.' : 'This tab could not be loaded.';
  return html`<p class="hint" role="alert">${text}</p>${button(null, isVisiting() ? 'Move it now' : 'Reload the page', reload, { class: 'more' })}`;
}

/** @param {() => Promise<{ Tab: () => View }>} importModule */
function lazyTab(importModule) {
  /** @type {() => View} */
  let Tab = () => html`<p class="hint pending">Loading…</p>`;
  const load = async () => {
    Tab = await importModule().then(
      module => module.Tab,
      () => findNode().then(() => Failure),
    );
    update();
  };
  const View = () => {
    useEffect(() => {
      load();
    }, []);
    return html`<${Tab} />`;
  };
  return { load, View };
}

export const timetable = lazyTab(() => import('./timetable/tab.js'));
export const settings = lazyTab(() => import('./settings/tab.js'));

/** @type {{ Moon: (props: { room: Room }) => View } | undefined} */
let sleep;

/** @param {{ room: Room }} props */
export function Moon(props) {
  useEffect(() => {
    import('./sleep.js').then(
      module => {
        sleep = module;
        update();
      },
      () => {},
    );
  }, []);
  return sleep?.Moon(props);
}
