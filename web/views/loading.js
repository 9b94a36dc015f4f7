// Hooks that load JSON for a view. Each has one request under way at a time, and keeps showing what it has while it loads again.

/** @import { ApiRequest, GetRoute, JsonRoute, KeyOfAny, PagedRoute, ResponseOf } from '../model/request-types.js' */
/** @import { View } from '../vendor.js' */

import { sleep } from '../model/browser.js';
import { t } from '../model/language.js';
import { call } from '../model/node.js';
import { withRange } from '../model/requests.js';
import { state, update } from '../model/store.js';
import { html, useLayoutEffect, useRef, useState } from '../vendor.js';
import { button, More } from './parts.js';

const PAGE = 60;
/** The most items that the API returns at once. */
const LARGEST_PAGE = 1000;
/** The pause between two loads of the same list. The library changes all the time during a scan. */
const RELOAD_MS = 400;
const MOST_REMEMBERED = 20;

/** The latest lists by path, oldest first, so that going back shows a list at once and at its full length. @type {Map<string, any>} */
const remembered = new Map();

/**
 * @template T
 * @param {string} key What to load; empty for nothing.
 * @param {unknown[]} versions It is loaded again when one of these changes.
 * @param {() => Promise<T>} load
 */
export function useLoad(key, versions, load) {
  const [result, setResult] = useState({ key: '', value: /** @type {T | null} */ (null), error: '' });
  const [attempt, setAttempt] = useState(0);
  const previous = useRef({ key: '', done: Promise.resolve() });
  useLayoutEffect(() => {
    let isWanted = Boolean(key);
    const isRepeat = previous.current.key === key;
    const done = previous.current.done.then(async () => {
      if (!isWanted) return;
      await load().then(
        value => setResult({ key, value, error: '' }),
        error =>
          setResult(known =>
            error.status === 404
              ? { key, value: null, error: t('This is not there any more.') }
              : { key, value: known.key === key ? known.value : null, error: error.message },
          ),
      );
      if (isRepeat) await sleep(RELOAD_MS);
    });
    previous.current = { key, done };
    return () => {
      isWanted = false;
    };
  }, [key, attempt, ...versions]);
  const reload = () => setAttempt(attempt => attempt + 1);
  useLayoutEffect(() => {
    if (result.error && !state.outage) reload();
  }, [state.outage]);
  return { ...result, reload };
}

/**
 * Lets a sheet look up what a view has loaded. `current` is the latest `value`, and the sheet is drawn again when one of `versions` changes.
 * @template T
 * @param {T} value
 * @param {unknown[]} versions
 */
export function useLatest(value, versions = [value]) {
  const latest = useRef(value);
  latest.current = value;
  useLayoutEffect(() => {
    if (state.sheet) update();
  }, versions);
  return latest;
}

/**
 * @template {GetRoute & JsonRoute} R
 * @param {ApiRequest<R> | null} request
 * @param {unknown} version
 */
export const useJson = (request, version) => useLoad(request?.path ?? '', [version], async () => request && call(request));

/**
 * A list that grows as the user scrolls. `footer` goes below it, and loads the next page or shows an error.
 * @template {PagedRoute} R
 * @template {KeyOfAny<ResponseOf<R>>} Field
 * @param {ApiRequest<R>} request
 * @param {Field[]} fields The arrays that make up the list, in their order.
 * @param {unknown} version
 * @returns {{ list: Extract<ResponseOf<R>, Record<Field, unknown[]>> | null, footer: View }}
 *   `list` is the first response with the arrays of all pages, or null.
 */
export function useList(request, fields, version) {
  const { path } = request;
  /** @type {(list: any, field: Field) => unknown[]} */
  const itemsOf = (list, field) => list?.[field] ?? [];
  const lengthOf = (/** @type {unknown} */ list) => fields.reduce((sum, field) => sum + itemsOf(list, field).length, 0);
  const [grown, setGrown] = useState({ path, length: 0 });
  const loaded = useLoad(path, [version, grown], async () => {
    const known = remembered.get(path);
    const wanted = Math.max(PAGE, lengthOf(known), grown.path === path ? grown.length : 0);
    let list = known?.version === version && lengthOf(known) < Math.min(wanted, known.total) ? known : null;
    do {
      const offset = lengthOf(list);
      /** @type {ResponseOf<PagedRoute>} */
      const page = await call(withRange(request, offset, Math.min(wanted - offset, LARGEST_PAGE)));
      const joined = Object.fromEntries(fields.map(field => [field, [...itemsOf(list, field), ...itemsOf(page, field)]]));
      // A playlist has the id of each song's entry beside its songs.
      if ('entries' in page) joined.entries = [...(list?.entries ?? []), ...(page.entries ?? [])];
      list = { ...page, ...list, ...joined, total: lengthOf(page) ? page.total : offset, version };
    } while (lengthOf(list) < Math.min(wanted, list.total));
    remembered.delete(path);
    remembered.set(path, list);
    if (remembered.size > MOST_REMEMBERED) remembered.delete([...remembered.keys()][0]);
    return list;
  });
  const list = loaded.key === path ? loaded.value : (remembered.get(path) ?? loaded.value);
  const length = lengthOf(list);
  const footer =
    loaded.error && loaded.key === path
      ? html`<p class="hint" role="alert">${loaded.error}</p>${button(null, t('Try again'), loaded.reload, { class: 'more' })}`
      : !list
        ? html`<p class="hint pending">${t('Loading…')}</p>`
        : length < list.total && html`<${More} load=${() => setGrown({ path, length: length + PAGE })} length=${length} />`;
  return { list, footer };
}
