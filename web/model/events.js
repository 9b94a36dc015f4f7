// Keeps the state up to date: from the node's event stream, and by polling if another station is shown.

/** @import { ResponseOf } from './request-types.js' */
/** @import { Queue, QueueJson, Room, Site } from './types.js' */

import { now, remember } from './browser.js';
import { command, commands, settle } from './commands.js';
import { handleQueueChange } from './listening.js';
import { call, findNode, Refusal, searches, urlOf } from './node.js';
import { get, post } from './requests.js';
import { readRole } from './session.js';
import { handleSignOuts, password, setPassword, signInId } from './signing.js';
import { choiceOf, shownStation, showsOwnStation, toStation } from './stations.js';
import { choose, EMPTY_QUEUE, EMPTY_SITE, isStaff, notify, state, update } from './store.js';

/** A node sends an event at least every 5 s. After this long without one, the page checks on it. */
const SILENCE_MS = 8000;
const POLL_MS = 2000;
/** The most songs of a queue that are listed. The queue's search finds the others. */
export const MOST_LISTED = 4000;

/** @type {EventSource | null} */
let stream = null;
let heardAt = now();
/** Counts the attempts to connect, so that one that has been overtaken gives up. */
let attempts = 0;
/** The path of the poll that is under way. */
let polled = '';

/** Two more than are listed, so that the last listed song can be moved down. */
const around = () => state.listed + 2;

/** Opens the event stream again. A hidden page has none unless it plays, because a browser's pages share a few connections to each node. */
export async function connect() {
  const attempt = ++attempts;
  stream?.close();
  heardAt = now();
  if (document.hidden && !state.listening) return;
  try {
    await readRole();
    // The silence makes the page ask again, so it opens once the staff have admitted its network.
    if (!state.mayRead) return;
    const url = await urlOf(get('events', { around: around(), site: '' }));
    if (attempt === attempts) stream = open(url);
  } catch (error) {
    if (!(error instanceof Refusal && error.status === 401)) findNode();
  }
}

/** @param {string} url */
function open(url) {
  const source = new EventSource(url);
  /** @type {{ [R in 'queue' | 'rooms' | 'site']: (data: ResponseOf<R>) => void } & { alive: () => void }} */
  const handlers = {
    queue: queue => {
      handleQueueChange();
      update({ queue: received(queue) });
    },
    rooms: ({ rooms }) => update({ peers: rooms }),
    site: handleSite,
    alive: () => {},
  };
  for (const [name, handle] of Object.entries(handlers)) {
    source.addEventListener(name, event => {
      heardAt = now();
      handle(JSON.parse(event.data));
      if (state.pending.length) settle();
    });
  }
  source.onerror = () => {
    source.close();
    findNode();
  };
  return source;
}

/**
 * @param {QueueJson | Queue} queue
 * @returns {Queue}
 */
function received(queue) {
  const beyond = queue.waiting - queue.songs.filter(song => song.state === 'waiting').length;
  return { ...queue, at: now(), beyond };
}

/** @param {ResponseOf<'site'>} site */
function handleSite(site) {
  if (handleSignOuts(site.signed_out)) return void signIn('');
  const known = state.site;
  keepQueueCurrent(() => update({ site: { ...EMPTY_SITE, ...site } }));
  const rightsOf = (/** @type {Site} */ site) => [site.guests, site.guest_uploads, site.wish_limit, site.guest_networks].join();
  if (known !== EMPTY_SITE && rightsOf(known) !== rightsOf(state.site)) connect();
}

/**
 * Makes a change after which the page may show another station, and drops what belongs to the previous one.
 * @param {() => void} makeChange
 */
function keepQueueCurrent(makeChange) {
  const before = toStation(get('queue')).path;
  makeChange();
  if (toStation(get('queue')).path !== before) {
    for (const change of state.pending) if (change.topic === 'otherQueue') change.apply = () => false;
    polled = '';
    update({ otherQueue: EMPTY_QUEUE });
  }
  poll();
}

async function poll() {
  const request = toStation(get('queue', { around: around() }));
  const { path } = request;
  if (document.hidden || state.lock || showsOwnStation() || !shownStation() || polled === path) return;
  polled = path;
  const queue = await call(request).then(received, error => (error.status === 404 ? received(EMPTY_QUEUE) : state.otherQueue));
  if (polled !== path) return;
  polled = '';
  update({ otherQueue: queue });
  settle();
}

/**
 * Shows and controls this station from now on.
 * @param {string | null} name
 * @param {Room} [room] The room to follow, if it is only just moving there.
 */
export const chooseStation = (name, room) => keepQueueCurrent(() => choose(choiceOf(name, room)));

export function listMore() {
  update({ listed: Math.min(state.listed * 4, MOST_LISTED) });
  connect();
}

/** @param {string} typed */
export async function signIn(typed) {
  setPassword(typed);
  update({ lock: 'needed', sheet: null, toast: null });
  await connect();
  // Where guests are let in, a wrong password gets no 401.
  if (password && state.role && !isStaff()) update({ lock: 'wrong' });
}

/** Signs this browser out at every address. The request needs the password, so only this tab's memory keeps it until the site answers. */
export async function signOut() {
  remember('password', '');
  notify('Signing out…');
  const isConfirmed = await command(post('site/sign-out', { sign_in: signInId }), { lane: 'sign-out' });
  signIn('');
  if (!isConfirmed) notify('No computer responded, so only this address is signed out. If you have used another, sign out there too.');
}

searches.addEventListener('found', () => setTimeout(connect, 500));
commands.addEventListener('answered', poll);
setInterval(() => {
  // A locked page has no stream, so the silence makes it ask whether guests are admitted by now.
  if (!document.hidden && now() - heardAt > SILENCE_MS) (state.lock ? connect : findNode)();
  poll();
}, POLL_MS);
