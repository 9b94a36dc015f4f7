// The elements that all views share: buttons, covers, rows and notes.

/** @import { View } from '../vendor.js' */
/** @import { Icon } from './icons.js' */

import { sleep } from '../model/browser.js';
import { cachedCover, wantCover } from '../model/covers.js';
import { t } from '../model/language.js';
import { html, useEffect, useRef, useState } from '../vendor.js';
import { icon } from './icons.js';

/** The second tap of a double tap comes within this time, even if the command has been answered by then. */
export const DOUBLE_TAP_MS = 400;

/** The label that each button had when it sent a command that is still pending. @type {WeakMap<EventTarget, string>} */
const busy = new WeakMap();

/**
 * The click handler of a button. If `run` returns a promise, the button ignores taps until that is settled, or its label changes.
 * @param {string} label
 * @param {() => unknown} run
 */
const once =
  (label, run) =>
  async (/** @type {{ currentTarget: EventTarget }} */ { currentTarget: control }) => {
    if (busy.get(control) === label) return;
    const result = run();
    busy.delete(control);
    if (!(result instanceof Promise)) return;
    busy.set(control, label);
    await Promise.allSettled([result, sleep(DOUBLE_TAP_MS)]);
    if (busy.get(control) === label) busy.delete(control);
  };

/**
 * A button with only an icon.
 * @param {Icon} name
 * @param {string} label
 * @param {() => unknown} run
 * @param {Record<string, unknown>} attributes
 */
export const iconButton = (name, label, run, { class: more = '', ...attributes } = {}) =>
  html`<button type="button" class="round ${more}" aria-label=${label} title=${label} onClick=${once(label, run)} ...${attributes}>
    ${icon(name)}
  </button>`;

/**
 * A button with a label, and perhaps an icon.
 * @param {Icon | null} name
 * @param {string} label
 * @param {() => unknown} run
 * @param {Record<string, unknown>} attributes
 */
export const button = (name, label, run, { class: more = '', ...attributes } = {}) =>
  html`<button type="button" class="pill ${more}" onClick=${once(label, run)} ...${attributes}>
    ${name && icon(name)}<span>${label}</span>
  </button>`;

/**
 * A button that opens the file picker.
 * @param {string} label
 * @param {(files: File[]) => unknown} take
 * @param {Record<string, unknown>} attributes Those of the input.
 */
export function fileButton(label, take, attributes) {
  const onChange = (/** @type {{ currentTarget: HTMLInputElement }} */ { currentTarget: input }) => {
    const files = [...(input.files ?? [])];
    input.value = '';
    if (files.length) take(files);
  };
  return html`<label class="pill">
    ${icon('upload')}<span>${label}</span><input class="unseen" type="file" onChange=${onChange} ...${attributes} />
  </label>`;
}

/**
 * Adapts `take` to an input's events.
 * @param {(value: string) => unknown} take
 */
export const withValue = take => (/** @type {{ currentTarget: HTMLInputElement }} */ event) => take(event.currentTarget.value);

/**
 * Calls `enter` when the referenced element comes near the screen, and the function that this returns when it leaves.
 * @param {() => void | (() => void)} enter
 * @param {unknown[]} inputs
 */
export function useNearScreen(enter, inputs) {
  const element = useRef(/** @type {Element | null} */ (null));
  useEffect(() => {
    /** @type {void | (() => void)} */
    let leave;
    const observer = new IntersectionObserver(
      entries => {
        leave?.();
        leave = entries[entries.length - 1].isIntersecting ? enter() : undefined;
      },
      { rootMargin: '200px' },
    );
    if (element.current) observer.observe(element.current);
    return () => {
      observer.disconnect();
      leave?.();
    };
  }, inputs);
  return element;
}

/** @param {{ path?: string | null, name: string, kind: Icon }} props */
function Cover({ path, name, kind }) {
  const [loaded, setLoaded] = useState({ path: '', url: '' });
  const element = useNearScreen(() => (path ? wantCover(path, url => setLoaded({ path, url })) : undefined), [path]);
  const url = path && (loaded.path === path ? loaded.url : cachedCover(path));
  const hue = [...name].reduce((hash, letter) => (hash * 31 + letter.charCodeAt(0)) % 360, 24);
  return html`<span class="cover ${kind}" ref=${element} style=${{ '--hue': String(hue) }}>
    ${url ? html`<img src=${url} alt="" decoding="async" onError=${() => setLoaded({ path, url: '' })} />` : icon(kind)}
  </span>`;
}

/**
 * Artwork that loads when it comes into view. Until then, or without any, it is an icon on a colour that follows from the name.
 * @param {Icon} kind
 * @param {string} name
 * @param {string | null} [path]
 * @param {number} [size] The pixels to load. The default is enough for a row.
 */
export const cover = (kind, name, path, size = 160) => html`<${Cover} kind=${kind} name=${name} path=${path && `${path}?size=${size}`} />`;

/**
 * A title over a line of details.
 * @param {View} title
 * @param {View} details
 */
export const words = (title, details) => html`<span class="words"><b>${title}</b><small>${details}</small></span>`;

/**
 * A row of a list.
 * Its body is a link or a button, and `trailing` holds further controls. The button opens a sheet unless it `acts` at once.
 * @param {{ key: string | number, open: string | (() => unknown), acts?: boolean, leading: View, title: string, details: View,
 *   trailing?: View, class?: string }} row
 */
export const row = ({ key, open, acts, leading, title, details, trailing, class: more = '' }) => html`<li key=${key} class="row ${more}">
  ${
    typeof open === 'string'
      ? html`<a class="body" href=${open}>${leading}${words(title, details)}</a>`
      : html`<button class="body" type="button" aria-haspopup=${acts ? null : 'dialog'} onClick=${once(title, open)}>
        ${leading}${words(title, details)}
      </button>`
  }
  ${trailing}
</li>`;

/**
 * What a view shows when it has nothing to list.
 * @param {Icon} name
 * @param {string} title
 * @param {View} help
 */
export const empty = (name, title, help) => html`<div class="empty">${icon(name)}<h2>${title}</h2><p>${help}</p></div>`;

/**
 * Loads the next page of a list when it scrolls into view, or when it is pressed.
 * @param {{ load: () => void, length: number }} props
 */
export function More({ load, length }) {
  return html`<button type="button" class="pill more" ref=${useNearScreen(load, [length])} onClick=${load}>${t('Show more')}</button>`;
}
