// The fields of forms.

/** @import { View } from '../vendor.js' */

import { html, useState } from '../vendor.js';
import { fileButton, withValue, words } from './parts.js';

/** The attributes of a text field that needs more than spaces. */
export const NOT_BLANK = { required: true, pattern: '.*\\S.*' };

/**
 * The values of a form, and a function that changes some of them. Those that the user has not touched follow `shown`.
 * @template T
 * @param {T} shown
 * @returns {[T, (changes: Partial<T>) => void]}
 */
export function useFields(shown) {
  const [typed, setTyped] = useState(/** @type {Partial<T>} */ ({}));
  return [{ ...shown, ...typed }, changes => setTyped(typed => ({ ...typed, ...changes }))];
}

/**
 * @param {string} label
 * @param {string} value
 * @param {(value: string) => unknown} set
 * @param {{ name: string } & Record<string, unknown>} attributes
 */
export const input = (label, value, set, attributes) =>
  html`<label key=${attributes.name}>
    ${label}<input type="text" autocomplete="off" value=${value} onInput=${withValue(set)} ...${attributes} />
  </label>`;

/**
 * A list to choose from. It includes `value` even if `options` does not, so that a form never changes a value silently.
 * @param {string} label
 * @param {string} value
 * @param {(value: string) => unknown} set
 * @param {string} name
 * @param {string[][]} options Each has a value, and perhaps another text.
 */
export function select(label, value, set, name, options) {
  const all = options.some(([known]) => known === value) ? options : [...options, [value]];
  return html`<label key=${name}>${label}<select name=${name} value=${value} onChange=${withValue(set)}>
    ${all.map(([value, text = value]) => html`<option key=${value} value=${value}>${text}</option>`)}
  </select></label>`;
}

/**
 * @param {View} label
 * @param {boolean} isOn
 * @param {(isOn: boolean) => unknown} set
 * @param {Record<string, unknown>} [attributes] Those of the input.
 */
export const checkbox = (label, isOn, set, attributes) =>
  html`<label class="check"><input type="checkbox" checked=${isOn} onChange=${() => set(!isOn)} ...${attributes} />${label}</label>`;

/**
 * The form holds the file, and the input stays empty, so that the same file can be chosen again once it has been corrected.
 * @param {string} label
 * @param {File | null} file
 * @param {(file: File) => unknown} set
 * @param {string} accept
 */
export const fileField = (label, file, set, accept) => html`<div class="beside">
  ${words(label, file?.name ?? 'No file chosen')}
  ${fileButton('Choose', ([file]) => set(file), { name: 'file', accept, required: !file, 'aria-label': `Choose: ${label}` })}
</div>`;
