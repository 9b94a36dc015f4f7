// The message that follows a request to play. It says "Playing" only once the sound has started, and otherwise why it has not.
//
// A node confirms the request as soon as the song is in the queue. Its queue is `starting` until a radio has answered or a disk has woken up.

/** @import { Action } from './store.js' */
/** @import { Entry, Problem, QueueJson, Room } from './types.js' */

import { now, sleep } from './browser.js';
import { expected } from './commands.js';
import { call } from './node.js';
import { problemsOfRoom, problemsOfStation } from './problems.js';
import { get } from './requests.js';
import { limitOf } from './rooms.js';
import { roomsLabel, roomsOn, toStation } from './stations.js';
import { notify, state } from './store.js';
import { withNote } from './text.js';

/** @typedef {{ name: string | null, is_here?: boolean }} Target */

const POLL_MS = 300;
/** Long enough for a disk to spin up, and for a radio's server to time out. */
const START_MS = 20000;
/** A station pauses while it has no rooms. It resumes within this time once a room has moved to it. */
const WAKE_MS = 2000;
/** The problems that keep music from starting. */
const DELAYING = ['radio_unreachable', 'station_waiting', 'songs_unavailable'];
/** The problems with which a room plays nothing. */
const SILENCING = ['room_offline', 'no_device', 'no_signal'];

/** Counts the requests, so that only the latest one says that it is playing. */
let requests = 0;
/** The number of each station's latest request, which has replaced the music of the earlier ones. @type {Map<string | null, number>} */
const latest = new Map();

/**
 * A station's queue with only its current song; null if it cannot be read.
 * @param {Target | undefined} station
 * @returns {Promise<QueueJson | null>}
 */
export const readCurrent = station => call(toStation(get('queue', { around: 0 }), station)).catch(() => null);

/**
 * Shows that the music is on its way. Call the result once the node has taken the request, to report how that ends.
 * `note` is added if the music starts. Otherwise `giveUp` is called, and resolves to what is added.
 * @param {Target | undefined} station
 * @param {string} what The music, in quotes.
 * @returns {(isAwaited: (song: Entry) => boolean, more?: { note?: string, undo?: Action,
 *   giveUp?: () => Promise<string> }) => Promise<void>}
 */
export function reportStart(station, what) {
  const request = ++requests;
  const name = station?.name ?? null;
  latest.set(name, request);
  // The station may still have the problem of an earlier request.
  const earlier = problemsOfStation(name).map(identify);
  notify(`Starting ${what}…`);

  return async (isAwaited, { note = '', undo, giveUp } = {}) => {
    notify(`Starting ${what}…`, undo);
    const { toast } = state;
    const began = now();
    for (;;) {
      const queue = await readCurrent(station);
      if (latest.get(name) !== request) return;
      const isCurrent = queue?.songs.some(song => song.state === 'playing' && isAwaited(song));
      if (queue && isCurrent && (queue.paused ? now() > began + WAKE_MS : !queue.starting)) {
        const message = queue.paused ? `${what} is paused` : await outcome(name, what);
        // The user may have done something else meanwhile, and have a message about that.
        if (request === requests && (!state.toast || state.toast === toast)) notify(withNote(message, note), undo);
        return;
      }
      const isOverdue = now() > began + START_MS;
      const problem = problemsOfStation(name).find(
        problem => DELAYING.includes(problem.code) && (isOverdue || !earlier.includes(identify(problem))),
      );
      if (problem || isOverdue) {
        const reason = problem ? `${problem.text} ${problem.plain_remedy}` : `${what} has not started. Try again, or choose other music.`;
        return notify(withNote(reason, await giveUp?.()), undo);
      }
      await sleep(POLL_MS);
    }
  };
}

/** @param {Problem} problem */
const identify = ({ code, since, text }) => `${code} ${since} ${text}`;

/**
 * Says in which rooms the music that has started can be heard.
 * @param {string | null} station
 * @param {string} what
 */
async function outcome(station, what) {
  const known = expected('site');
  // The music may have woken rooms before the page has heard of it.
  const site = roomsOn(station, known).some(room => room.asleep) ? await call(get('site')).catch(() => known) : known;
  const rooms = roomsOn(station, site);
  const sounding = rooms.filter(room => !silenceOf(room));
  const reason = rooms.map(silenceOf).find(Boolean);
  if (!sounding.length) return `${what} has started, but no room plays it.${reason ? ` ${reason}` : ''}`;
  return `Playing ${what}${site.rooms.length > 1 ? ` in ${roomsLabel(sounding)}` : ''}${reason ? `. ${reason}` : ''}`;
}

/**
 * Why a room is silent whatever its station plays; empty if it is not.
 * @param {Room} room
 */
function silenceOf(room) {
  const problem = problemsOfRoom(room).find(({ code }) => SILENCING.includes(code));
  if (problem) return problem.text;
  if (!room.online) return `${room.name} is offline.`;
  if (room.asleep) return `${room.name} is asleep.`;
  if (limitOf([room]) === 0) return `The volume limit of ${room.name} is 0 %.`;
  return room.muted || room.volume_percent === 0 ? `${room.name} is muted.` : '';
}
