// Requests to the node, and failover to another node.
//
// When its node is gone, the page stays open and visits another node across origins, which that node allows if the request has its id
// (see visitors.rs). Such requests have no custom headers, and so need no preflight. Once the page has nothing to lose, it moves to that
// node's address, so that reloading and every release keep working.

/** @import { ApiRequest, JsonRoute, ResponseOf, Route, StationRoute } from './request-types.js' */
/** @import { Room } from './types.js' */

import { sleep } from './browser.js';
import { handOver, mayMove, reportFailover } from './hand-over.js';
import { refusalText, t } from './language.js';
import { get, withStation } from './requests.js';
import { password, sign } from './signing.js';
import { choiceOf, isOn, shownStation } from './stations.js';
import { choose, state, update } from './store.js';

/** @typedef {{ origin: string, id?: string }} Node `id` is set while the page is a visitor. */

/** How long a node may take to show that it is there. */
export const PROBE_MS = 2000;
/** How long any other request may take. A command takes up to 6 s during a takeover. */
const TIMEOUT_MS = 10000;
/** How long a node that is still there may take to store an edit on a slow disk. */
const STORING_MS = 120000;
/** The lowest rate that counts as progress, as on the node: 2 kB/s. */
const MIN_BYTES_PER_MS = 2;
/** The pause between two probes of a node. */
const RETRY_MS = 1000;
/** How many probes in a row a node must answer before the page moves there. Computers that share a switch go off one after the other. */
const STEADY_PROBES = 4;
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

/** The node that served the page. @type {Node} */
const home = { origin: location.origin };
let current = home;
/** Set at the first failure of a node. @type {Promise<void> | undefined} */
let move;
/** How many calls that change something are under way. */
let openWrites = 0;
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
export async function urlOf(request, { node = current, signal = stallTimer(TIMEOUT_MS).signal } = {}) {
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
  checkGateway(response);
  if (response.status === 401) update({ role: null, hasPassphrase: true, lock: state.hasPassphrase && password ? 'wrong' : 'needed' });
  const { code, error, plain, side_effects } = (await response.json().catch(() => null)) ?? {};
  throw new Refusal(response.status, refusalText(code, plain ?? error ?? `the request failed (HTTP ${response.status})`), {
    code,
    side_effects,
  });
}

/**
 * Throws if a proxy has answered in place of a node that is gone. A node's own errors are JSON.
 * @param {Response} response
 */
function checkGateway({ status, headers }) {
  if (status >= 502 && !headers.get('content-type')?.includes('json')) throw new Error(t('The connection was lost.'));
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
function stallTimer(timeoutMs, uploadMs = 0) {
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
 * If that is the same node, a command gets the time that a slow disk needs.
 * @template {JsonRoute} R
 * @param {ApiRequest<R>} request
 * @returns {Promise<ResponseOf<R>>}
 */
export async function call(request) {
  const writes = request.method === 'POST' ? 1 : 0;
  openWrites += writes;
  let timeoutMs = TIMEOUT_MS;
  try {
    for (let attempt = 0; attempt < 3; attempt++) {
      const asked = current;
      try {
        return await (await fetchOnce(move ? withOwnStation(request) : request, { timeoutMs })).json();
      } catch (error) {
        if (error instanceof Refusal) throw error;
        await Promise.race([findNode(), sleep(TIMEOUT_MS / 2)]);
        const isStoring = writes && !search && current === asked && /** @type {Error} */ (error).name === 'TimeoutError';
        timeoutMs = isStoring ? STORING_MS : TIMEOUT_MS;
      }
    }
  } finally {
    openWrites -= writes;
  }
  throw new Refusal(503, t('No computer responded. Try again.'));
}

/**
 * Names the station that a request was made for, because the node that it now goes to may be tuned to another one.
 * @template {Route} R
 * @param {ApiRequest<R>} request
 */
const withOwnStation = request =>
  request.station === undefined ? request : withStation(/** @type {ApiRequest<R & StationRoute>} */ (request), request.station);

/** Checks that the node is still there, and otherwise switches to another one. Resolves once a node answers. */
export function findNode() {
  search ??= failOver().finally(() => {
    search = null;
    update({ outage: '' });
    searches.dispatchEvent(new Event('found'));
  });
  return search;
}

/** Loads the page again, as soon as a node answers. */
export async function reload() {
  await findNode();
  if (isVisiting()) handOver(current.origin);
  else location.reload();
}

async function failOver() {
  const name = state.site.name ?? state.peers.find(peer => peer.is_here)?.name ?? location.host;
  while (!(await firstOf([current], admits))) {
    move ??= moveWhenIdle();
    const { near, far } = otherNodes();
    // An upload joins the queue of the node's own station.
    const isUploading = state.uploads.some(({ stage }) => stage === 'waiting');
    const host = (await firstOf(near, admits)) ?? (isUploading ? null : await firstOf(far, admits));
    if (host) return switchTo(host);
    update({
      outage: isSecure()
        ? t('Cannot reach the computer that serves this page. Trying again…')
        : t('Cannot reach {name}. Is this device on its Wi-Fi?', { name }),
    });
    await sleep(RETRY_MS);
  }
}

/** @param {Node} host */
function switchTo(host) {
  const station = shownStation();
  if (station && !state.chosen) choose(choiceOf(station.name));
  current = host;
  reportFailover(0);
}

/** Moves to the visited node. If none admits a visit, as after a restart has changed their ids, it moves to any page that answers. */
async function moveWhenIdle() {
  const isIdle = () => !openWrites && mayMove();
  for (;;) {
    await sleep(RETRY_MS);
    const node = isIdle() && (await firstOf(destinations(), staysUp));
    if (node && isIdle() && destinations().some(({ origin }) => origin === node.origin)) return handOver(node.origin);
  }
}

/** @returns {Node[]} */
function destinations() {
  if (!state.outage) return isVisiting() ? [current] : [];
  const { rooms, stations } = state.site;
  // The port that the site reports for another room changes at each start.
  const atUsualPort = (/** @type {string} */ page) => Object.assign(new URL(page), { port: USUAL_PORT }).href;
  // On the loopback interface, the usual port may belong to another site.
  const speakers = rooms.flatMap(room => room.speakers).filter(({ address }) => !address?.startsWith('127.'));
  const pages = speakers.map(({ page }) => page && atUsualPort(page));
  const nodes = [...pages, ...stations.map(({ page }) => page)].flatMap(page => nodeAt(page));
  return nodes.filter(({ origin }) => origin !== home.origin);
}

/** A browser lets a page that came over HTTPS reach no plain HTTP, and the user has chosen that address for a reason. */
const isSecure = () => location.protocol === 'https:';

/** @type {(page: string | null | undefined, id?: string | null) => Node[]} */
const nodeAt = (page, id) => (page && !isSecure() ? [{ origin: new URL(page).origin, id: id ?? undefined }] : []);

/** The nodes that could take the place of the current one. The `near` ones are tuned to its station. */
function otherNodes() {
  const { rooms, stations } = state.site;
  const own = stations.find(station => station.is_here);
  const ownPage = state.peers.find(peer => peer.is_here)?.page;
  const nodesOf = (/** @type {Room[]} */ rooms) =>
    rooms.flatMap(room => room.speakers).flatMap(({ page, node }) => (node && page !== ownPage ? nodeAt(page, node) : []));
  const peers = state.peers.flatMap(({ page, id, is_here }) => (is_here ? [] : nodeAt(page, id)));
  const tuned = rooms.filter(room => own && isOn(room, own.name));
  const others = rooms.filter(room => !tuned.includes(room));
  return { near: [...peers, ...nodesOf(tuned)], far: [...(isVisiting() ? [home] : []), ...nodesOf(others)] };
}

/**
 * The first node that passes `probe`, or null.
 * @param {Node[]} nodes
 * @param {(node: Node) => Promise<unknown>} probe
 */
const firstOf = (nodes, probe) => Promise.any(nodes.map(node => probe(node).then(() => node))).catch(() => null);

/**
 * Any response of the node will do. It asks for a picture, because browsers block most other responses from another origin.
 * @param {Node} node
 */
const answers = ({ origin }) =>
  fetch(origin + get('/qr.svg', { address: new URL(origin).host }).path, {
    mode: 'no-cors',
    cache: 'no-store',
    signal: stallTimer(PROBE_MS).signal,
  }).then(checkGateway);

/** @param {Node} node */
async function admits(node) {
  await answers(node);
  if (node.id) await fetchOnce(get('me'), { node });
}

/** @param {Node} node */
async function staysUp(node) {
  await answers(node);
  for (let probes = 1; probes < STEADY_PROBES; probes++) {
    await sleep(RETRY_MS);
    await answers(node);
  }
}
