// Loading of artwork, a few pictures at a time.
//
// A browser has six connections to a node, and commands must not wait behind a screenful of covers. Signed URLs also defeat its cache.

/** @import { Entry } from './types.js' */

import { Refusal, request } from './node.js';
import { showsOwnStation } from './stations.js';

const MOST_LOADING = 3;
const MOST_CACHED = 300;

/** The blob URL for each path, oldest first; empty if there is no picture. @type {Map<string, string>} */
const cache = new Map();
/** The callbacks that wait for each path. @type {Map<string, Set<(url: string) => void>>} */
const wanted = new Map();
/** @type {Set<string>} */
const loading = new Set();

/**
 * The path of the artwork of a song in the shown queue. A queue's own paths work only on the nodes of its station.
 * @param {Entry | undefined} song
 */
export const coverOf = song => showsOwnStation() && song?.cover || song?.library_id && `/api/v1/library/songs/${song.library_id}/cover` || null;

/** @param {string} path */
export const cachedCover = path => cache.get(path);

/**
 * Calls `deliver` once the picture has loaded. Returns a function that withdraws the request.
 * @param {string} path
 * @param {(url: string) => void} deliver
 */
export function wantCover(path, deliver) {
  const waiting = wanted.get(path) ?? new Set();
  wanted.set(path, waiting.add(deliver));
  loadNext();
  return () => {
    if (waiting.delete(deliver) && !waiting.size && wanted.get(path) === waiting) wanted.delete(path);
  };
}

function loadNext() {
  for (const path of wanted.keys()) {
    if (loading.size >= MOST_LOADING) return;
    if (!loading.has(path)) load(path);
  }
}

/** @param {string} path */
async function load(path) {
  loading.add(path);
  try {
    if (!cache.has(path)) cache.set(path, URL.createObjectURL(await (await request(path)).blob()));
  } catch (error) {
    // After any other failure, the picture is requested again when it next scrolls into view.
    if (error instanceof Refusal && error.status === 404) cache.set(path, '');
  }
  wanted.get(path)?.forEach(deliver => deliver(cache.get(path) ?? ''));
  wanted.delete(path);
  loading.delete(path);
  if (cache.size > MOST_CACHED) {
    const [[oldest, url]] = cache;
    cache.delete(oldest);
    URL.revokeObjectURL(url);
  }
  loadNext();
}
