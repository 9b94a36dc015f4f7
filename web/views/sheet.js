// Menus and forms in a modal sheet, and the message that confirms an action.

/** @import { View } from '../vendor.js' */
/** @import { Icon } from './icons.js' */

import { t } from '../model/language.js';
import { guardSheet } from '../model/route.js';
import { notify, state, update } from '../model/store.js';
import { html, useLayoutEffect, useRef, useState } from '../vendor.js';
import { icon } from './icons.js';
import { iconButton } from './parts.js';

export const closeSheet = () => update({ sheet: null });

/**
 * @param {string} title
 * @param {string} details
 * @param {() => View} content Called at every change of the state.
 * @param {View} [leading]
 */
export function openSheet(title, details, content, leading) {
  guardSheet();
  update({
    toast: null,
    sheet: () => html`<div key=${title + details}>
      <header>
        ${leading}
        <div class="words"><h2 id="sheet-title">${title}</h2><small>${details}</small></div>
        ${iconButton('close', t('Close'), closeSheet)}
      </header>
      ${content()}
    </div>`,
  });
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
 * @param {{ verb: string, submit: () => unknown, class?: string, children: View }} props
 */
export function Form({ verb, submit, class: more, children }) {
  const [{ isBusy, error }, setStatus] = useState({ isBusy: false, error: '' });
  const onSubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    const { sheet } = state;
    setStatus({ isBusy: true, error: '' });
    try {
      // The user may have closed the sheet by then, and opened another.
      if ((await submit()) && state.sheet === sheet) closeSheet();
      setStatus({ isBusy: false, error: '' });
    } catch (error) {
      const { message } = /** @type {Error} */ (error);
      if (state.sheet === sheet) setStatus({ isBusy: false, error: message });
      else notify(message);
    }
  };
  return html`<form class=${more} onSubmit=${onSubmit}>
    ${children}
    <footer>
      ${error && html`<p class="note alert" role="alert">${error}</p>`}<button class="pill filled" disabled=${isBusy}>${verb}</button>
    </footer>
  </form>`;
}

/**
 * @typedef {{ label: string, value?: string, type?: 'url' }} Field
 * @typedef {{ fields: Field[], verb: string, submit: (...values: string[]) => unknown }} FormProps
 */

/** @param {FormProps} props */
function TextForm({ fields, verb, submit }) {
  const inputs = () => [...(document.querySelector('dialog')?.querySelectorAll('input') ?? [])];
  // The sheet opens after this effect, and would take the focus back.
  useLayoutEffect(
    () =>
      queueMicrotask(() => {
        inputs()[0]?.focus();
        inputs()[0]?.select();
      }),
    [],
  );
  return html`<${Form} verb=${verb} submit=${() => submit(...inputs().map(input => input.value.trim()))}>
    ${fields.map(
      ({ label, value = '', type = 'text' }) =>
        html`<label>${label}<input type=${type} defaultValue=${value} required pattern=".*\\S.*" autocomplete="off" /></label>`,
    )}
  <//>`;
}

/**
 * Opens a form that has only text fields.
 * @param {string} title
 * @param {FormProps} props
 */
export const openForm = (title, props) => openSheet(title, '', () => html`<${TextForm} ...${props} />`);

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

export function Sheet() {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => {
    if (!state.sheet) dialog.current?.close();
    else if (!dialog.current?.open) dialog.current?.showModal();
    else if (!dialog.current.contains(document.activeElement)) dialog.current.querySelector('button')?.focus();
  }, [state.sheet]);
  // Selecting a field's text and letting go outside the sheet is a click on the backdrop too, and must not discard the form.
  const pressed = useRef(/** @type {EventTarget | null} */ (null));
  const onPointerDown = (/** @type {Event} */ event) => {
    pressed.current = event.target;
  };
  const onClick = (/** @type {Event} */ event) => event.target === dialog.current && pressed.current === dialog.current && closeSheet();
  // The event comes late, perhaps after the next sheet has opened.
  const onClose = () => dialog.current?.open || closeSheet();
  return html`<dialog ref=${dialog} aria-labelledby="sheet-title" ...${{ onClose, onPointerDown, onClick }}>
    ${state.sheet?.()}${toast(true)}
  </dialog>`;
}
