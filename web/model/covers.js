// Loading of artwork, a few pictures at a time.
//
// A browser has six connections to a node, and commands must not wait behind a screenful of covers.

/** @import { Entry } from './types.js' */

import { fetchOnce, Refusal } from './node.js';
import { get, getArtwork } from './requests.js';
import { showsOwnStation } from './stations.js';

const MOST_LOADING = 3;
const MOST_CACHED = 300;
/** How long a picture may make no progress. The node may wait a minute for memory, and then fetch the picture from another node. */
const TIMEOUT_MS = 120000;
/** A picture that comes into view after this time is checked for changes. */
const FRESH_MS = 60000;

/** @typedef {{ url: string, etag: string | null, checkedAt: number }} Picture `url` is empty if there is none. */

/** The picture for each path, oldest first. @type {Map<string, Picture>} */
const cache = new Map();
/** The callbacks that wait for each path. @type {Map<string, Set<(url: string) => void>>} */
const wanted = new Map();
/** @type {Set<string>} */
const loading = new Set();

/**
 * The path of the artwork of a song in the shown queue. A queue's own paths work only on the nodes of its station.
 * @param {Entry | undefined} song
 */
export const coverOf = song =>
  (showsOwnStation() && song?.cover) || (song?.library_id && get('library/songs/{id}/cover', { id: song.library_id }).path) || null;

/** @param {string} path */
export const cachedCover = path => cache.get(path)?.url;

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
  const known = cache.get(path);
  try {
    if (!known || performance.now() - known.checkedAt > FRESH_MS) keep(path, await fetchPicture(path, known));
  } catch (error) {
    // After any other failure, the picture is requested again when it next scrolls into view.
    if (error instanceof Refusal && error.status === 404) keep(path, known ?? { url: '', etag: null });
  }
  wanted.get(path)?.forEach(deliver => deliver(cachedCover(path) ?? ''));
  wanted.delete(path);
  loading.delete(path);
  loadNext();
}

/**
 * Returns `known` if the picture has not changed.
 * @param {string} path
 * @param {Picture} [known]
 */
async function fetchPicture(path, known) {
  const response = await fetchOnce(getArtwork(path), { timeoutMs: TIMEOUT_MS, isCached: true });
  const etag = response.headers.get('etag');
  const blob = await response.blob();
  if (etag && etag === known?.etag) return known;
  if (known) URL.revokeObjectURL(known.url);
  return { url: URL.createObjectURL(blob), etag };
}

/**
 * Caches a picture as the newest, and drops the oldest ones that no longer fit.
 * @param {string} path
 * @param {Omit<Picture, 'checkedAt'>} picture
 */
function keep(path, picture) {
  cache.delete(path);
  cache.set(path, { ...picture, checkedAt: performance.now() });
  for (const [oldest, dropped] of cache) {
    if (cache.size <= MOST_CACHED) break;
    cache.delete(oldest);
    URL.revokeObjectURL(dropped.url);
  }
}
