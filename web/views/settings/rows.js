// The elements that the settings are made of.

/** @import { View } from '../../vendor.js' */

import { html } from '../../vendor.js';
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
 * @typedef {{ label: string, value: string | number | null, help?: string, field?: Record<string, unknown>,
 *   save: (text: string) => unknown }} Question
 */

/** @param {Question} props */
function ValueForm({ label, value, help, field, save }) {
  const [{ text }, set] = useFields({ text: String(value ?? '') });
  // Saving an unedited value would undo what somebody else has set meanwhile.
  const submit = () => text === String(value ?? '') || save(text.trim());
  return html`<${Form} verb="Save" submit=${submit}>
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
