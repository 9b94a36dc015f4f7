// The elements that the settings are made of.

/** @import { Site } from '../../model/types.js' */
/** @import { View } from '../../vendor.js' */

import { state } from '../../model/store.js';
import { html, useState } from '../../vendor.js';
import { input, useFields } from '../fields.js';
import { icon } from '../icons.js';
import { words } from '../parts.js';
import { Form, openSheet } from '../sheet.js';

/**
 * @param {string} title
 * @param {View} content
 */
export const group = (title, content) => html`<section key=${title} class="card group"><h2>${title}</h2>${content}</section>`;

/**
 * A setting with its value. It links to an address or runs a function; with neither, it cannot be changed.
 * @param {string} title
 * @param {View} value
 * @param {string | false | (() => unknown)} [open]
 */
export function setting(title, value, open) {
  if (!open) return html`<div class="setting">${words(title, value)}</div>`;
  const content = [words(title, value), icon('forward')];
  return typeof open === 'string'
    ? html`<a class="setting" href=${open}>${content}</a>`
    : html`<button type="button" class="setting" onClick=${() => open()}>${content}</button>`;
}

/**
 * @param {string} title
 * @param {string} details
 * @param {boolean} isOn
 * @param {(isOn: boolean) => unknown} set
 */
export const toggle = (title, details, isOn, set) => html`<label class="setting">
  ${words(title, details)}<input type="checkbox" role="switch" checked=${isOn} onChange=${() => set(!isOn)} />
</label>`;

/**
 * `field` has the attributes of the input.
 * @typedef {{ label: string, value: (site: Site) => string | number | null | undefined, help?: string, field?: Record<string, unknown>,
 *   save: (text: string, revision: number) => unknown }} Question
 */

/** @param {Question} props */
function ValueForm({ label, value, help, field, save }) {
  const [site, setSite] = useState(state.site);
  const textIn = (/** @type {Site} */ site) => String(value(site) ?? '');
  const [{ text }, set] = useFields({ text: textIn(site) });
  const submit = (/** @type {number} */ revision) => text === textIn(site) || save(text.trim(), revision);
  const reload = (/** @type {Site} */ present) => {
    setSite(present);
    return textIn(present) || 'None';
  };
  return html`<${Form} verb="Save" submit=${submit} revision=${site.revision} reload=${reload}>
    ${input(label, text, text => set({ text }), { name: 'value', autofocus: true, ...field })}
    ${help && html`<small>${help}</small>`}
  <//>`;
}

/**
 * Opens a form for one value.
 * @param {string} title
 * @param {Question} question
 */
export const ask = (title, question) => openSheet(title, '', () => html`<${ValueForm} ...${question} />`);
