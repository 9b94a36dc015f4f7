// Requests to the node, and failover to another node.
//
// When its node is gone, the page normally moves to another node's address, so that reloading and every release keep working. A browser
// would not let the new page play without another tap, though. So a page that plays stays open and visits the other node across origins,
// which that node allows if the request has its id (see visitors.rs). Such requests have no custom headers, and so need no preflight.

/** @import { ApiRequest, JsonRoute, ResponseOf, Route } from './request-types.js' */

import { sleep } from './browser.js';
import { handOver, reportFailover } from './hand-over.js';
import { refusalText, t } from './language.js';
import { get } from './requests.js';
import { password, sign } from './signing.js';
import { state, update } from './store.js';

/** @typedef {{ origin: string, id?: string }} Node `id` is set while the page is a visitor. */

/** How long a node may take to show that it is there. */
export const PROBE_MS = 2000;
/** How long any other request may take. A command takes up to 6 s during a takeover. */
const TIMEOUT_MS = 10000;
/** The lowest rate that counts as progress, as on the node: 2 kB/s. */
const MIN_BYTES_PER_MS = 2;
export const USUAL_PORT = 7777;

/** A response with an error status. */
export class Refusal extends Error {
  /**
   * @param {number} status
   * @param {string} reason
   * @param {{ code?: string, side_effects?: string[] }} body
   */
  constructor(status, reason, { code, side_effects = [] } = {}) {
    super(reason.charAt(0).toUpperCase() + reason.slice(1));
    this.status = status;
    this.code = code;
    this.sideEffects = side_effects;
  }
}

/** @type {Node} */
let current = { origin: location.origin };
/** @type {Promise<void> | null} */
let search = null;

/** Fires `found` when a search for a node has ended. */
export const searches = new EventTarget();

export const isVisiting = () => current.id !== undefined;
export const nodeOrigin = () => current.origin;

/**
 * The URL for one request, signed if the site has a passphrase.
 * @param {ApiRequest} request
 * @param {{ node?: Node, signal?: AbortSignal }} options
 */
export async function urlOf(request, { node = current, signal = AbortSignal.timeout(TIMEOUT_MS) } = {}) {
  const at = (/** @type {string} */ path) =>
    new URL(node.id ? `${path}${path.includes('?') ? '&' : '?'}node=${node.id}` : path, node.origin);
  if (!state.hasPassphrase || !password) return at(request.path).href;
  const nonce = await (await fetch(at(get('/nonce').path), { cache: 'no-store', signal })).text();
  return sign(request.method, at(request.path), nonce, textOf(request));
}

/**
 * The body of a POST, unless it is a file.
 * @param {ApiRequest} request
 */
function textOf({ method, body, file }) {
  if (method === 'GET' || file) return undefined;
  return body ? JSON.stringify(body) : '';
}

/**
 * Makes one request. Throws a `Refusal` for an error status, and any other error if the node does not answer.
 * `timeoutMs` is how long the request may make no progress.
 * With `isCached`, the signature goes into a header, because a URL that is new each time would defeat the browser's cache.
 * @template {Route} R
 * @param {ApiRequest<R>} request
 * @param {{ node?: Node, timeoutMs?: number, isCached?: boolean }} options
 * @returns {Promise<Omit<Response, 'json'> & { json: () => Promise<ResponseOf<R>> }>}
 */
export async function fetchOnce(request, { node, timeoutMs = TIMEOUT_MS, isCached = false } = {}) {
  // `fetch` does not report the progress of an upload, so only the node can notice that it has stalled.
  const timer = stallTimer(timeoutMs, (request.file?.size ?? 0) / MIN_BYTES_PER_MS);
  const { signal } = timer;
  const body = request.file ?? textOf(request);
  const send = async (isInHeader = false) => {
    const url = await urlOf(request, { node, signal });
    const [address, signature] = isInHeader ? url.split(/[?&]signature=/) : [url];
    return fetch(address, {
      method: request.method,
      signal,
      headers: signature ? [['x-lanradio-signature', signature]] : [],
      body: body === undefined ? null : new Blob([body]),
    });
  };
  let response = await send(isCached && !isVisiting());
  // The site's name can pass to another node between the nonce and the request.
  if (response.status === 401 && (isCached || location.hostname === state.site.host_name)) response = await send();
  if (response.ok) return withProgress(response, timer.progress);
  if (response.status === 401) update({ role: null, hasPassphrase: true, lock: state.hasPassphrase && password ? 'wrong' : 'needed' });
  const { code, error, side_effects } = (await response.json().catch(() => null)) ?? {};
  throw new Refusal(response.status, refusalText(code, error ?? `the request failed (HTTP ${response.status})`), { code, side_effects });
}

/**
 * Passes a response's body through `progress`. The copy keeps the URL, under which the browser has recorded the request's timing.
 * @param {Response} response
 * @param {TransformStream} progress
 */
function withProgress(response, progress) {
  if (!response.body) return response;
  return Object.defineProperty(new Response(response.body.pipeThrough(progress), response), 'url', { value: response.url });
}

/**
 * A signal that aborts a request once no bytes have passed through `progress` for `timeoutMs`. The first bytes may take `uploadMs` longer.
 * @param {number} timeoutMs
 * @param {number} uploadMs
 */
function stallTimer(timeoutMs, uploadMs) {
  const controller = new AbortController();
  const abort = () => controller.abort(new DOMException('The request has stalled.', 'TimeoutError'));
  let timer = setTimeout(abort, timeoutMs + uploadMs);
  const progress = new TransformStream({
    transform(chunk, output) {
      clearTimeout(timer);
      timer = setTimeout(abort, timeoutMs);
      output.enqueue(chunk);
    },
    flush: () => clearTimeout(timer),
  });
  return { signal: controller.signal, progress };
}

/**
 * Makes a request to the API and returns its JSON. If the node does not answer, it tries twice more, each time after finding a node.
 * @template {JsonRoute} R
 * @param {ApiRequest<R>} request
 * @returns {Promise<ResponseOf<R>>}
 */
export async function call(request) {
  for (let attempt = 0; attempt < 3; attempt++) {
    try {
      return await (await fetchOnce(request)).json();
    } catch (error) {
      if (error instanceof Refusal) throw error;
      await Promise.race([findNode(), sleep(TIMEOUT_MS / 2)]);
    }
  }
  throw new Refusal(503, t('No computer responded. Try again.'));
}

/** Checks that the node is still there, and otherwise switches to another one. Resolves once a node answers. */
export function findNode() {
  search ??= failOver().finally(() => {
    search = null;
    update({ outage: '' });
    searches.dispatchEvent(new Event('found'));
  });
  return search;
}

async function failOver() {
  const name = state.site.name ?? state.peers.find(peer => peer.is_here)?.name ?? location.host;
  const peers = state.peers.flatMap(({ page, id, is_here }) => (page && !is_here ? { origin: new URL(page).origin, id } : []));
  const elsewhere = otherPages().map(page => ({ origin: new URL(page).origin }));
  while (!(await firstOf([current], isVisiting() ? admitsVisit : answers))) {
    const host = state.listening?.isRunning && (await firstOf(peers, admitsVisit));
    if (host) {
      current = host;
      return reportFailover(0);
    }
    const other = (await firstOf(peers, answers)) ?? (await firstOf(isVisiting() ? [current, ...elsewhere] : elsewhere, answers));
    if (other) {
      handOver(other.origin);
      await new Promise(() => {});
    }
    update({ outage: t('Cannot reach {name}. Is this device on its Wi-Fi?', { name }) });
    await sleep(1000);
  }
}

/** The pages of other stations, and of rooms that are on none. The site gives only the address of a room, so its port is a guess. */
function otherPages() {
  const { stations, rooms } = state.site;
  const addresses = rooms
    .flatMap(room => room.speakers)
    .flatMap(({ address }) => (address && !/^127\.|^::1$|^fe80/.test(address) ? address : []));
  return [
    ...stations.flatMap(({ page, is_here }) => (page && !is_here ? page : [])),
    ...addresses.map(address => `http://${address.includes(':') ? `[${address}]` : address}:${USUAL_PORT}`),
  ];
}

/**
 * The first node that passes `probe`, or null.
 * @param {Node[]} nodes
 * @param {(node: Node) => Promise<unknown>} probe
 */
const firstOf = (nodes, probe) => Promise.any(nodes.map(node => probe(node).then(() => node))).catch(() => null);

/**
 * Any response will do. It asks for a picture, because browsers block most other responses from another origin.
 * @param {Node} node
 */
const answers = ({ origin }) =>
  fetch(origin + get('/qr.svg', { address: new URL(origin).host }).path, {
    mode: 'no-cors',
    cache: 'no-store',
    signal: AbortSignal.timeout(PROBE_MS),
  });

/** @param {Node} node */
const admitsVisit = node => answers(node).then(() => fetchOnce(get('rooms'), { node }));
