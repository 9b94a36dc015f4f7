// Playback and queue commands for the shown station. They name songs by id, so two people who edit at once do not mix them up.

/** @import { ApiRequest, CommandRoute, StationRoute } from './request-types.js' */
/** @import { Entry, Queue } from './types.js' */

import { now } from './browser.js';
import { command, expected, pendingIf } from './commands.js';
import { post } from './requests.js';
import { reportStart } from './starting.js';
import { queueTopic, shownStation, toStation } from './stations.js';
import { notify } from './store.js';
import { count, titleOf } from './text.js';

export const shownQueue = () => expected(queueTopic());

/** @param {Queue} queue */
export const playingOf = queue => queue.songs.find(song => song.state === 'playing');

/**
 * Whether the queue starts again after its last song.
 * @param {Queue} queue
 */
export const isLoop = queue => queue.repeat === 'all' && !queue.last_lap;

/** @param {Queue} queue */
export function positionOf(queue) {
  const passed = queue.paused || queue.starting ? 0 : now() - queue.at;
  return Math.min((queue.position_ms ?? 0) + passed, playingOf(queue)?.duration_ms ?? Infinity);
}

/**
 * The waiting songs in the order in which they play. In a loop, some of them are listed before the current song.
 * @param {Pick<Queue, 'songs'>} queue
 */
export function upcoming({ songs }) {
  const next = songs.findIndex(song => song.state === 'playing') + 1;
  return [...songs.slice(next), ...songs.slice(0, next)].filter(song => song.state === 'waiting');
}

/** @param {(StationRoute & CommandRoute)[]} routes */
export const pendingFor = (...routes) => pendingIf(({ path }) => routes.some(route => path === toStation(post(route)).path));

/**
 * @template {StationRoute & CommandRoute} R
 * @param {ApiRequest<R>} request
 * @param {(queue: Queue) => boolean} [apply]
 */
const send = (request, apply) => command(toStation(request), { topic: queueTopic(), apply });

/**
 * Sends a command that ends the current song, and shows the song `to` until the node reports any other one.
 * @param {ApiRequest<StationRoute & CommandRoute>} request
 * @param {string | undefined} to
 */
function switchSong(request, to) {
  const from = playingOf(shownQueue())?.id;
  return send(request, queue => {
    const playing = playingOf(queue);
    const at = queue.songs.findIndex(song => song.id === to);
    if ((playing && playing.id !== from) || (to && at < 0)) return false;
    queue.songs = queue.songs.map((song, n) => ({ ...song, state: n === at ? 'playing' : n < at || at < 0 ? 'played' : 'waiting' }));
    Object.assign(queue, { position_ms: 0, at: now(), starting: !queue.paused, held_by: undefined });
    return true;
  });
}

export function skip() {
  const queue = shownQueue();
  const next = upcoming(queue).find(song => !song.unavailable) ?? (isLoop(queue) ? queue.songs[0] : undefined);
  switchSong(post('next', { song: playingOf(queue)?.id }), next?.id);
}

export function previous() {
  const queue = shownQueue();
  const at = queue.songs.findIndex(song => song.state === 'playing');
  // In a loop, the last song comes before the first. The page may not have that one, so the node has to find it.
  const isWrapping = at === 0 && isLoop(queue);
  const { id } = queue.songs.filter((song, n) => n < at && !song.unavailable).at(-1) ?? queue.songs[at];
  switchSong(isWrapping ? post('previous') : post('play', { song: id }), id);
}

/**
 * Plays a song of the queue at once. It is moved up first, because `play` alone would skip every song before it.
 * @param {Entry} song
 */
export async function playNow(song) {
  const queue = shownQueue();
  const current = playingOf(queue);
  if (upcoming(queue)[0]?.id !== song.id && current) move(song, 0);
  const report = reportStart(shownStation(), `“${titleOf(song)}”`);
  if (!(await switchSong(post('play', { song: song.id }), song.id))) return;
  // A radio returns after a song, as it does after one from the library.
  if (current && queue.held_by === 'radio' && song.duration_ms) move(current, 0);
  await report(({ id }) => id === song.id);
}

/** @param {Entry} song */
export async function playNext(song) {
  if (await move(song, 0)) notify(`“${titleOf(song)}” ${whyItWaits() || 'plays next'}`);
}

/**
 * What keeps a song of the queue waiting, as the end of a sentence; empty if nothing does.
 * @param {string | null} [song] Its id, if it may be the current song itself.
 */
export function whyItWaits(song, queue = shownQueue()) {
  if (!queue.held_by || (song && song === playingOf(queue)?.id)) return '';
  return `waits until you skip ${{ radio: 'the radio', live: 'the live sound', repeat: 'the song on repeat' }[queue.held_by]}`;
}

export function togglePause() {
  const queue = shownQueue();
  const changes = { paused: !queue.paused, position_ms: positionOf(queue), at: now() };
  send(post(changes.paused ? 'pause' : 'resume'), queue => queue.paused !== changes.paused && Boolean(Object.assign(queue, changes)));
}

/**
 * Jumps within a song, unless that has ended meanwhile.
 * @param {string} song
 * @param {number} to_ms
 */
export function seek(song, to_ms) {
  if (playingOf(shownQueue())?.id !== song) return;
  const since = now();
  send(post('seek', { to_ms, song }), queue => {
    if (playingOf(queue)?.id !== song) return false;
    if (Math.abs((queue.seeking_to_ms ?? Infinity) - to_ms) < 1000) return false;
    const position_ms = to_ms + (queue.paused ? 0 : now() - since);
    const differs = Math.abs(positionOf(queue) - position_ms) > 2000;
    Object.assign(queue, { position_ms, at: now() });
    return differs;
  });
}

export async function shuffle() {
  if (await send(post('shuffle'))) notify('Shuffled the upcoming songs');
}

export function cycleRepeat() {
  const repeat = /** @type {const} */ ({ off: 'all', all: 'one', one: 'off' })[shownQueue().repeat];
  send(post('repeat', { mode: repeat }), queue => queue.repeat !== repeat && Boolean(Object.assign(queue, { repeat })));
}

/**
 * Gives a song this place among the upcoming ones.
 * @param {Entry} song
 * @param {number} place
 */
export function move({ id }, place) {
  const queue = shownQueue();
  // In a loop that has wrapped around, the last place is in front of the current song.
  const playing = queue.songs.findIndex(song => song.state === 'playing');
  const hasWrapped = queue.songs.some((song, n) => song.state === 'waiting' && n < playing);
  const before = upcoming(queue).filter(song => song.id !== id)[place]?.id ?? (hasWrapped ? queue.songs[playing].id : undefined);
  return send(post('move', { song: id, before }), queue => {
    const from = queue.songs.findIndex(song => song.id === id);
    const others = queue.songs.filter(song => song.id !== id);
    const to = before ? others.findIndex(song => song.id === before) : others.length;
    if (from < 0 || to < 0 || queue.songs[from].state === 'playing' || (from === to && queue.songs[from].state === 'waiting')) return false;
    queue.songs = [...others.slice(0, to), { ...queue.songs[from], state: 'waiting' }, ...others.slice(to)];
    return true;
  });
}

/** @param {Entry} song */
export const remove = song => discard(post('remove', { song: song.id }), [song], `Removed “${titleOf(song)}”`);

export const clear = () => discard(post('clear'), upcoming(shownQueue()), 'Cleared the queue');

/**
 * Sends a command that removes songs, and offers to undo it.
 * @param {ApiRequest<'remove' | 'clear'>} request
 * @param {Entry[]} songs
 * @param {string} message
 */
async function discard(request, songs, message) {
  const [station, ids] = [shownStation(), new Set(songs.map(song => song.id))];
  const response = await send(request, queue => {
    const before = queue.songs.length;
    queue.songs = queue.songs.filter(song => !ids.has(song.id));
    return queue.songs.length < before;
  });
  if (response) notify(message, { label: 'Undo', run: () => undo(station, response.change) });
}

/**
 * Puts back the songs that a change has removed or replaced. Resolves to whether the node has done so.
 * @param {{ name: string | null, is_here?: boolean } | undefined} station
 * @param {string | null} [edit] The id of that change; by default, the latest one.
 */
export async function undo(station = shownStation(), edit) {
  const response = await command(toStation(post('undo', { edit }), station), { topic: queueTopic() });
  if (response) notify(response.added ? `Put back ${count(response.added, 'song')}` : 'Stopped the music');
  return Boolean(response);
}
