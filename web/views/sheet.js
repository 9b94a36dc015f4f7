// Menus and forms in a modal sheet, and the message that confirms an action.

/** @import { View } from '../vendor.js' */
/** @import { Site } from '../model/types.js' */
/** @import { Icon } from './icons.js' */

import { t } from '../model/language.js';
import { call, Refusal } from '../model/node.js';
import { get } from '../model/requests.js';
import { guardSheet } from '../model/route.js';
import { notify, state, update } from '../model/store.js';
import { html, useLayoutEffect, useRef, useState } from '../vendor.js';
import { icon } from './icons.js';
import { button, DOUBLE_TAP_MS, iconButton } from './parts.js';

/** @typedef {{ title: string, details?: string, leading?: View, content: View }} Contents */

/** The second tap of a double tap lands within this many pixels of the first. */
const DOUBLE_TAP_PIXELS = 48;

/** The latest tap, and the sheet or question that was on top then. */
let lastTap = { timeStamp: -Infinity, clientX: 0, clientY: 0, top: /** @type {unknown} */ (null) };

export const closeSheet = () => update({ sheet: null });

/**
 * Opens a sheet about one item, which others may change meanwhile. The sheet keeps no copy of the item, so it shows and acts on the
 * present one, or says that it is gone.
 * @template T
 * @param {() => T | null | undefined} find Looks the item up by its id. Like `draw`, it is called at every change of the state.
 * @param {(item: T) => Contents} draw
 */
export function openSheetOf(find, draw) {
  const key = Symbol();
  let lastTitle = '';
  const sheet = () => {
    const found = find();
    /** @type {Contents} */
    const { title, details, leading, content } = found
      ? draw(found)
      : { title: lastTitle, content: html`<p class="note" role="alert">${t('This is not there any more.')}</p>` };
    lastTitle = title;
    return html`<div key=${key} class="sheet" hidden=${Boolean(state.question)}>
      <header>
        ${leading}
        <div class="words"><h2 id="sheet-title">${title}</h2><small>${details}</small></div>
        ${iconButton('close', t('Close'), closeSheet)}
      </header>
      ${content}
    </div>`;
  };
  guardSheet();
  update({ toast: null, sheet });
}

/**
 * Opens a sheet with a fixed title.
 * @param {string} title
 * @param {string} details
 * @param {() => View} content Called at every change of the state.
 * @param {View} [leading]
 */
export const openSheet = (title, details, content, leading) =>
  openSheetOf(
    () => true,
    () => ({ title, details, leading, content: content() }),
  );

/**
 * Drops the second tap of a double tap if a sheet has opened or closed since the first. It would hit something that the user has not seen.
 * @param {MouseEvent} event
 */
export function dropStrayTap(event) {
  const { timeStamp, clientX, clientY, detail: clicks } = event;
  // A key has caused this click.
  if (!clicks) return;
  const top = state.question ?? state.sheet;
  const isNear = Math.hypot(clientX - lastTap.clientX, clientY - lastTap.clientY) < DOUBLE_TAP_PIXELS;
  if (top !== lastTap.top && isNear && timeStamp - lastTap.timeStamp < DOUBLE_TAP_MS) {
    event.preventDefault();
    event.stopImmediatePropagation();
  } else if (event.type === 'click') {
    lastTap = { timeStamp, clientX, clientY, top };
  }
}

/**
 * An item of a menu. It closes the sheet before it runs.
 * @param {Icon} name
 * @param {string} label
 * @param {() => unknown} run
 */
export function item(name, label, run) {
  const onClick = () => {
    closeSheet();
    run();
  };
  return html`<button type="button" class="item" onClick=${onClick}>${icon(name)}<span>${label}</span></button>`;
}

/**
 * A form in a sheet, which closes once `submit` resolves to true. If `submit` throws, the form stays and shows the error.
 *
 * A form that edits an item has the `revision` at which the item was read. If somebody else has changed the item since, `reload` reads
 * it again for the fields that were not touched, and describes it. The user can then save the touched fields over it. If the item is gone,
 * `reload` resolves to null, and the form adds it anew.
 * @param {{ verb: string, submit: (revision: number) => unknown, revision?: number, reload?: (site: Site) => Promise<string | null> | string,
 *   class?: string, children: View }} props
 */
export function Form({ verb, submit, revision, reload, class: more, children }) {
  const [{ isBusy, error }, setStatus] = useState({ isBusy: false, error: '' });
  const seen = useRef(revision);
  const form = useRef(/** @type {HTMLFormElement | null} */ (null));
  // The sheet opens after this effect, and would take the focus back.
  useLayoutEffect(() => queueMicrotask(() => focusFirstField(form.current)), []);
  const describe = async (/** @type {Error} */ error) => {
    if (!(error instanceof Refusal) || revision === undefined) return error.message;
    const isStale = error.code === 'stale_revision';
    if (!isStale && error.status !== 404) return error.message;
    const site = await call(get('site'));
    const present = await reload?.(site);
    if (isStale || present === null) seen.current = site.revision;
    if (present === null) return 'Somebody else has just removed this. Save again to add it anew.';
    if (!isStale || !present) return error.message;
    return `Somebody else has just changed this to:\n${present}\nSave again to apply your changes to that.`;
  };
  const onSubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    const { sheet } = state;
    setStatus({ isBusy: true, error: '' });
    try {
      // The user may have closed the sheet by then, and opened another.
      if ((await submit(seen.current ?? state.site.revision)) && state.sheet === sheet) closeSheet();
      setStatus({ isBusy: false, error: '' });
    } catch (error) {
      const message = await describe(/** @type {Error} */ (error)).catch(error => error.message);
      if (state.sheet === sheet) setStatus({ isBusy: false, error: message });
      else notify(message);
    }
  };
  return html`<form ref=${form} class=${more} onSubmit=${onSubmit}>
    ${children}
    <footer>
      ${error && html`<p class="note alert" role="alert">${error}</p>`}<button class="pill filled" disabled=${isBusy}>${verb}</button>
    </footer>
  </form>`;
}

/** @param {HTMLFormElement | null} form */
function focusFirstField(form) {
  const field = /** @type {HTMLInputElement | null | undefined} */ (form?.querySelector('[autofocus]'));
  field?.focus();
  field?.select();
}

/** @param {NonNullable<typeof state.question>} question */
const questionView = ({ sideEffects, answer }) => html`<section id="question" class="stack">
  <h2 id="question-title">Do you want this too?</h2>
  ${sideEffects.map(sentence => html`<p class="note words">${sentence}</p>`)}
  ${button(null, 'No, change nothing', () => answer(false))}${button(null, 'Yes, go ahead', () => answer(true), { class: 'filled' })}
</section>`;

/** The live region for messages. While a sheet is open, only its own is filled, because a modal dialog covers everything else. */
export function toast(isInSheet = false) {
  const message = isInSheet === Boolean(state.sheet) ? state.toast : null;
  const act = () => {
    update({ toast: null });
    message?.action?.run();
  };
  return html`<div class="toast" role="status">${
    message &&
    html`<p>
      <span>${message.text}</span>${message.action && html`<button type="button" onClick=${act}>${message.action.label}</button>`}
    </p>`
  }</div>`;
}

/** @param {{ children: View }} props `children` are shown above every sheet, because a modal dialog covers the page. */
export function Sheet({ children }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  // Sliders and lists of options act on `mousedown`, which a tap causes too.
  useLayoutEffect(() => {
    addEventListener('mousedown', dropStrayTap, true);
    addEventListener('click', dropStrayTap, true);
  }, []);
  useLayoutEffect(() => {
    if (state.question && state.question.sheet !== state.sheet) state.question.answer(false);
    if (!state.sheet) dialog.current?.close();
    else if (!dialog.current?.open) dialog.current?.showModal();
    else if (!dialog.current.contains(document.activeElement)) dialog.current.querySelector('button')?.focus();
  }, [state.sheet]);
  useLayoutEffect(() => /** @type {HTMLElement | null} */ (document.querySelector('#question button'))?.focus(), [state.question]);
  // Selecting a field's text and letting go outside the sheet is a click on the backdrop too, and must not discard the form.
  const pressed = useRef(/** @type {EventTarget | null} */ (null));
  const onPointerDown = (/** @type {Event} */ event) => {
    pressed.current = event.target;
  };
  const onClick = (/** @type {Event} */ event) => event.target === dialog.current && pressed.current === dialog.current && closeSheet();
  // The event comes late, perhaps after the next sheet has opened.
  const onClose = () => dialog.current?.open || closeSheet();
  return html`<dialog ref=${dialog} aria-labelledby=${state.question ? 'question-title' : 'sheet-title'}
    ...${{ onClose, onPointerDown, onClick }}>
    ${state.sheet && children}${state.question && questionView(state.question)}${state.sheet?.()}${toast(true)}
  </dialog>`;
}
