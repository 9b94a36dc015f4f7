// A site for the tests: its reports, and a node that records requests.

/** @import { Entry, Room, Site, Station } from '../../model/types.js' */

import { EMPTY_QUEUE, EMPTY_SITE, update } from '../../model/store.js';

/**
 * A report with only the fields that a test needs.
 * @template T
 * @param {Partial<NoInfer<T>>} fields
 */
export const partial = fields => /** @type {T} */ (fields);

/** @type {(name: string, fields?: Partial<Room>) => Room} */
export const room = (name, fields) =>
  partial({
    id: name.toLowerCase(),
    name,
    station: null,
    online: true,
    off: false,
    muted: false,
    volume_percent: 50,
    speakers: [],
    ...fields,
  });

/** @type {(name: string | null, fields?: Partial<Station>) => Station} */
export const station = (name, fields) => partial({ name, on_air: true, is_here: name === null, ...fields });

/** @type {(id: string, state?: Entry['state']) => Entry} */
export const song = (id, state = 'waiting') => partial({ id, title: id, state, duration_ms: 60000 });

/**
 * Starts from these reports, with nothing chosen or pending.
 * @param {Partial<Site>} site
 * @param {Entry[]} songs
 */
export function show(site, songs = []) {
  update({ site: { ...EMPTY_SITE, ...site }, queue: { ...EMPTY_QUEUE, songs }, chosen: null, pending: [], toast: null });
}

/**
 * Answers every request alike. Returns a growing list of their paths after /api/v1/, and their bodies without the random id.
 * @param {object} response
 */
export function fakeNode(response = { done: true }, status = 200) {
  /** @type {[string, object][]} */
  const requests = [];
  globalThis.fetch = async (url, options) => {
    const body = await new Response(options?.body ?? '{}').json();
    delete body.id;
    requests.push([String(url).split('/api/v1/')[1], body]);
    return new Response(JSON.stringify(response), { status });
  };
  return requests;
}
