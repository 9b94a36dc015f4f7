// The page's state. Every change goes through `update`, which draws the page again.

/** @import { CommandRoute } from './request-types.js' */
/** @import { View } from '../vendor.js' */
/** @import { Schedule } from './timetable/types.js' */
/** @import { Peer, Queue, Site } from './types.js' */

import { recall, recallJson, remember } from './browser.js';

/**
 * @typedef {'queue' | 'otherQueue' | 'site'} Topic
 * @typedef {{ route: CommandRoute, path: string, body: object, topic: Topic, lane: string, apply: (shown: any) => boolean,
 *   isSent: boolean, answeredAt: number | null }} Change A command whose effect the node has not reported yet.
 * @typedef {{ id: string, file: File, title: string, isQueued: boolean,
 *   stage: 'waiting' | 'sending' | 'added' | 'done' | 'damaged' | 'failed',
 *   note: string, share: number | null, request?: XMLHttpRequest, song?: string }} Upload Unless `isQueued`, it only joins the library.
 *   `song` is its id in the queue, or else in the library.
 * @typedef {{ station: string, room: string }} Chosen The page shows the station of the room with this id. `station` counts while
 *   there is no such room, and is empty for the unnamed one.
 * @typedef {{ label: string, run: () => unknown, needsStaff?: boolean }} Action
 */

/** Long enough to read a message and reach its Undo button. */
const TOAST_MS = 8000;
/** A long message stays for as long as it takes to read. */
const LETTER_MS = 70;

/** @type {Queue} */
export const EMPTY_QUEUE = {
  songs: [],
  position_ms: null,
  seeking_to_ms: null,
  paused: false,
  repeat: 'off',
  announcements: 0,
  unavailable: {},
  total: 0,
  waiting: 0,
  beyond: 0,
  at: 0,
};
/** @type {Site} */
export const EMPTY_SITE = {
  revision: 0,
  name: null,
  rooms: [],
  stations: [],
  playlists: [],
  radios: [],
  library: { songs: 0, scanning: false, revision: 0 },
  problems: [],
  key: false,
  guests: false,
  guest_uploads: false,
  wish_limit: 0,
  guest_networks: [],
  unicast: false,
  crossfade_ms: 0,
  max_volume_percent: null,
  host_name: null,
};

export const state = {
  /** Null until the node has answered. */
  role: /** @type {'staff' | 'guest' | 'viewer' | null} */ (null),
  /** False on a network that the node does not admit. */
  mayRead: true,
  wishLimit: 0,
  mayUpload: false,
  hasPassphrase: document.documentElement.dataset.key !== 'none',
  /** Why the password form is shown. `wanted` means that a guest has opened it. */
  lock: /** @type {'needed' | 'wanted' | 'wrong' | null} */ (null),
  /** The queue of the node's own station. */
  queue: EMPTY_QUEUE,
  /** The queue of the chosen station, if that is another one. */
  otherQueue: EMPTY_QUEUE,
  /** How many songs of the queue are listed. It starts small to keep the first load small. */
  listed: 25,
  /** The computers of the node's own station. */
  peers: /** @type {Peer[]} */ ([]),
  site: EMPTY_SITE,
  /** The timetable that was read last, in which open menus look up their rule or special day. */
  schedule: /** @type {Schedule | null} */ (null),
  /** The rooms that the user picked. */
  chosen: /** @type {Chosen | null} */ (recallJson('chosen')),
  /** The choices for announcements. `target` is a room's id, `everywhere`, or empty for the node's station. */
  announcing: /** @type {{ target: string, hasChime: boolean }} */ (recallJson('announcing') ?? { target: '', hasChime: false }),
  pending: /** @type {Change[]} */ ([]),
  uploads: /** @type {Upload[]} */ ([]),
  listening: /** @type {{ isRunning: boolean, lagMs: number } | null} */ (null),
  earlierMs: Number(recall('earlier')) || 0,
  /** The parts of the address after `#/`. */
  route: /** @type {string[]} */ ([]),
  sheet: /** @type {(() => View) | null} */ (null),
  /** Asks whether an edit may have these side effects, in place of `sheet`. */
  question: /** @type {{ sideEffects: string[], sheet: () => View, answer: (isYes: boolean) => void } | null} */ (null),
  toast: /** @type {{ text: string, action?: Action } | null} */ (null),
  /** A message that stays while no node answers. */
  outage: '',
};

let draw = () => {};
let isDrawDue = false;
/** @type {ReturnType<typeof setTimeout> | undefined} */
let toastTimer;

/** @param {() => void} listener */
export function subscribe(listener) {
  draw = listener;
}

/** @param {Partial<typeof state>} changes */
export function update(changes = {}) {
  Object.assign(state, changes);
  // An edit can turn this phone into a guest's, before or after it is confirmed.
  if (isGuest() && state.toast?.action?.needsStaff) state.toast = { text: state.toast.text };
  if (isDrawDue) return;
  isDrawDue = true;
  queueMicrotask(() => {
    isDrawDue = false;
    draw();
  });
}

/** @param {Chosen} chosen */
export function choose(chosen) {
  remember('chosen', JSON.stringify(chosen));
  update({ chosen });
}

/**
 * Shows a message for a few seconds.
 * @param {string} text
 * @param {Action} [action]
 */
export function notify(text, action) {
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => update({ toast: null }), Math.max(TOAST_MS, text.length * LETTER_MS));
  update({ toast: { text, action } });
}

export const isStaff = () => state.role === 'staff';
export const isGuest = () => state.role === 'guest';
