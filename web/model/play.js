// Playing music at once: in the rooms that the page controls, or in rooms that the user has ticked.
//
// The user never names a station. The page takes one that no other room would hear, or else starts one, which ends by itself once its
// rooms have left.

/** @import { BodyOf } from './request-types.js' */
/** @import { Choice, Room } from './types.js' */

import { command, expected } from './commands.js';
import { chooseStation } from './events.js';
import { hoursFor } from './hours.js';
import { call } from './node.js';
import { undo } from './queue.js';
import { get, post, withRange } from './requests.js';
import { areStillOn, lastingNote, sendBack, tune, wake } from './rooms.js';
import { readCurrent, reportStart } from './starting.js';
import { findStation, isOn, roomsLabel, roomsOn, shownStation, toStation } from './stations.js';
import { notify } from './store.js';
import { count } from './text.js';

/**
 * `startAt` is the id of a song in the library. `isLasting` applies to moving the `rooms`.
 * @typedef {{ shuffle?: boolean, startAt?: string, startCopy?: number, rooms?: Room[], isLasting?: boolean }} Options
 */

/** A station's name can have 64 bytes. The rest is for the ending that the page adds. */
const NAME_BYTES = 48;
/** The most items that the API lists at once. */
const LARGEST_PAGE = 1000;

/** @param {Choice} choice */
export const isSingle = choice => ('songs' in choice && choice.songs.length === 1) || 'radio' in choice;

/**
 * Replaces the queue, except for guests' wishes.
 * A single song or a radio only interrupts it, so that the old music continues after the song,
 * or if the radio fails. Rooms that move lose their old music instead, so they go back if the new one does not start.
 * @param {Choice} choice
 * @param {string} name What the user calls the choice.
 * @param {Options} options
 */
export async function play(choice, name, { shuffle = false, startAt, startCopy, rooms, isLasting = false } = {}) {
  // The room of the node itself may be among those that move, so their station is addressed by name.
  const station = rooms ? { name: stationFor(rooms) } : shownStation();
  const target = station?.name ?? null;
  const keepsQueue = isSingle(choice);
  const isNew = target !== null && !findStation(target);
  const isUndoable = !keepsQueue && !isNew;
  const moved = rooms?.filter(room => !isOn(room, target) || (isLasting && room.temporary)) ?? [];
  const report = reportStart(station, `“${name}”`);
  // The page may be showing another station's queue, or none yet.
  const before = isNew ? null : await readCurrent(station);
  const old = before?.songs.find(song => song.state === 'playing');
  const hours = hoursFor(target, moved, isLasting);
  const interlude = hours === 'open' || undefined;
  // Opening hours leave the queue on repeat, and after closing time nothing would end the new music before the morning.
  const repeat = interlude ? undefined : hours === 'none' && before?.repeat === 'all';
  /** @type {BodyOf<'enqueue'>} */
  const placement = keepsQueue ? { when: 'now' } : { when: 'replace', keep_wishes: true, repeat };
  const enqueue = post('enqueue', { ...choice, ...placement, interlude, shuffle, start_at: startAt, start_copy: startCopy });
  const added = await command(toStation(enqueue, station), { lane: 'play' });
  if (!added) return;

  // A move wakes a room too.
  const wakes = rooms?.filter(room => room.asleep && !moved.includes(room)).map(wake) ?? [];
  const moves = moved.map(room => tune(room, target ?? '', isLasting, isNew));
  const hasMoved = (await Promise.all([...wakes, ...moves])).every(Boolean);
  if (rooms) chooseStation(target, rooms[0]);
  // The node's reason is on the screen.
  if (!hasMoved) return;

  const run = async () => {
    if (moved.length && !(await areStillOn(moved, target ?? ''))) return;
    // If the queue has been changed since, the rooms stay with that music.
    if (isUndoable && !(await undo(station, added.change))) return;
    await Promise.all(moved.map(sendBack));
    if (!isUndoable) notify(`Moved ${roomsLabel(moved)} back`);
  };
  const notes = [
    added.skipped > 0 && `Left out ${count(added.skipped, 'unavailable song')}.`,
    interlude && !('radio' in choice) && !(keepsQueue && old) && 'The usual music follows.',
    !interlude && 'songs' in choice && !old && moved.length > 0 && `${roomsLabel(moved)} will be silent after this song.`,
    !isLasting && (await lastingNote(moved)),
  ];
  // If the first new song cannot be read, the next one plays.
  await report(song => song.id === added.first || (!keepsQueue && !song.wish && song.id !== old?.id), {
    note: notes.filter(Boolean).join(' '),
    undo: isUndoable || moved.length ? { label: 'Undo', run } : undefined,
    giveUp: () => recall(moved, target),
  });
}

/**
 * Plays a song, and then those that are listed after it. As a choice, the folder would include its subfolders.
 * @param {string} path
 * @param {string} name
 * @param {string} startAt
 */
export async function playInFolder(path, name, startAt) {
  /** @type {string[]} */
  const songs = [];
  for (let offset = 0, total = 1; offset < total; offset += LARGEST_PAGE) {
    const page = await call(withRange(get('library/folders', { path }), offset, LARGEST_PAGE)).catch(error => notify(error.message));
    if (!page) return;
    songs.push(...page.songs.map(song => song.id));
    total = page.total;
  }
  await play({ songs }, name, { startAt });
}

/**
 * Sends back the rooms that are still on the station whose music has not started. Resolves to a sentence about that, or to nothing.
 * @param {Room[]} moved As they were before.
 * @param {string | null} target
 */
async function recall(moved, target) {
  const waiting = moved.filter(({ id }) => roomsOn(target, expected('site')).some(room => room.id === id));
  const areBack = (await Promise.all(waiting.map(sendBack))).every(Boolean);
  // The site itself sends rooms home from an interlude that has failed, and may have been faster.
  const back = moved.filter(room => waiting.includes(room) || roomsOn(room.station).some(({ id }) => id === room.id));
  return back.length && areBack ? `Moved ${roomsLabel(back)} back.` : '';
}

/**
 * The name of the station on which these rooms can play without disturbing others; null for the unnamed one.
 * @param {Room[]} rooms
 */
function stationFor(rooms) {
  const site = expected('site');
  const fixed = rooms.find(room => !room.movable);
  if (fixed) return fixed.station;
  const isTicked = (/** @type {Room} */ room) => rooms.some(({ id }) => id === room.id);
  const isFree = (/** @type {string | null} */ name) => roomsOn(name, site).every(room => isTicked(room) || !room.online);
  // Opening hours usually play on the unnamed station, so the whole building belongs there.
  if (site.rooms.every(room => isTicked(room) || !room.online || room.off)) return null;
  // A station without any of these rooms may be about to end, or may be somebody else's.
  const own = rooms.filter(room => !room.off && isFree(room.station)).map(room => room.station);
  return own.includes(null) ? null : (own[0] ?? unusedName(rooms[0]));
}

/**
 * "Terrace music", or "Terrace music 2" if that is taken. The name shows only in a terminal, and while the station has no room.
 * The site remembers every name that was ever used, so it is that of one room, not of each combination.
 * @param {Room} room
 */
function unusedName({ name: label }) {
  const { read } = new TextEncoder().encodeInto(label, new Uint8Array(NAME_BYTES));
  const first = `${label.slice(0, read).trim()} music`;
  let name = first;
  for (let number = 2; findStation(name); number++) name = `${first} ${number}`;
  return name;
}
