// Commands for rooms: their stations and volumes.

/** @import { Room, Site, Station } from './types.js' */

import { command, expected } from './commands.js';
import { call } from './node.js';
import { get, post } from './requests.js';
import { findStation, isOn, roomsLabel, roomsOn, stationName } from './stations.js';
import { notify, state } from './store.js';
import { withNote } from './text.js';

/**
 * What a volume slider controls: one room, or all rooms of a station. It cannot be turned up beyond `limit`.
 * @typedef {{ name: string, lane: string, percent: number, limit: number, muted: boolean, setPercent: (percent: number) => void,
 *   setMuted: (muted: boolean) => void }} Volume
 */
/** @typedef {{ percent?: number, muted?: boolean }} Level */

/** The volume for a room that was at 0 %: it can be heard, and startles nobody. */
const AUDIBLE_PERCENT = 50;

/**
 * The room that has this speaker or its successor, as it is now.
 * @param {string} id
 */
export const roomOf = id =>
  expected('site').rooms.find(room => room.speakers.some(speaker => speaker.id === id || speaker.replaces.includes(id)));

/** @param {Room} room */
export const offlineSpeakers = room => room.speakers.filter(speaker => speaker.resident && !speaker.online);

/**
 * Returns a function that gives a room these fields, for `command`.
 * @param {Room} room
 * @param {Partial<Room>} fields
 */
const setting =
  ({ id }, fields) =>
  (/** @type {Site} */ site) => {
    const differs = (/** @type {Room} */ room) => room.id === id && JSON.stringify(room) !== JSON.stringify({ ...room, ...fields });
    const isChange = site.rooms.some(differs);
    site.rooms = site.rooms.map(room => (room.id === id ? { ...room, ...fields } : room));
    return isChange;
  };

/**
 * Resolves to whether it succeeded.
 * @param {Room} room
 * @param {string | null} station Empty for the unnamed one. Null turns the room off.
 * @param {boolean} isLasting Otherwise the room returns at the next start or end of the opening hours that it leaves.
 * @param {boolean} isNew The station has been started for this move, and is to end once its rooms have left.
 */
export async function tune(room, station, isLasting, isNew = false) {
  const apply = setting(room, { off: station === null, station: station || null });
  const body = { room: room.id, ...(station === null ? { off: true } : { station, temporary_station: isNew }), temporary: !isLasting };
  return Boolean(await command(post('site/tune', body), { lane: room.id, apply }));
}

/**
 * Wakes a room, and leaves a running timer alone.
 * @param {Room} room
 */
export const wake = room => command(post('site/tune', { room: room.id, off: false }), { lane: room.id });

/** @param {Room} room As it was before a move. */
export const sendBack = room => tune(room, room.off ? null : (room.station ?? ''), !room.temporary);

/**
 * Whether these rooms are still where a move has put them, so that it can be undone. Otherwise it tells the user.
 * @param {Room[]} moved
 * @param {string | null} station
 */
export async function areStillOn(moved, station) {
  const site = await call(get('site')).catch(error => notify(error.message));
  if (!site) return false;
  const left = site.rooms.filter(room => moved.some(({ id }) => id === room.id) && !(station === null ? room.off : isOn(room, station)));
  if (left.length) notify(`Cannot undo this, because somebody has moved ${roomsLabel(left)} since.`);
  return !left.length;
}

/** Whether the page offers temporary moves. Without a timetable, every move lasts. */
export const mayGoBack = () => Boolean(state.site.timetable?.rules);

/**
 * A sentence that names the rooms whose temporary move lasts after all, because they have left no opening hours. Empty if there are none.
 * It leaves out a room that has joined others, the main station or opening hours, since nobody expects it to leave those again.
 * @param {Room[]} moved As they were before the move.
 */
export async function lastingNote(moved) {
  if (!mayGoBack() || !moved.length) return '';
  const site = await call(get('site')).catch(() => null);
  if (!site) return '';
  const isMoved = (/** @type {Room} */ room) => moved.some(({ id }) => id === room.id);
  const isApart = (/** @type {Room} */ { off, station }) =>
    off || (station !== null && !findStation(station)?.hours && roomsOn(station, site).every(isMoved));
  // A room that was away already keeps its home, or has just returned there.
  const staying = moved.filter(
    ({ id, temporary }) => !temporary && site.rooms.some(room => room.id === id && !room.temporary && isApart(room)),
  );
  return staying.length ? `${roomsLabel(staying)} will not go back automatically.` : '';
}

/**
 * Tunes a room, and offers to undo that.
 * @param {Room} room
 * @param {string | null} station
 * @param {boolean} isLasting
 */
export async function moveRoom(room, station, isLasting) {
  const others = station === null ? [] : roomsOn(station).filter(other => other.id !== room.id);
  const outcome = station === null ? 'is off' : others.length ? `plays with ${roomsLabel(others)}` : `plays ${stationName(station)}`;
  if (!(await tune(room, station, isLasting))) return;
  const run = async () => (await areStillOn([room], station)) && sendBack(room);
  notify(withNote(`${room.name} ${outcome}`, isLasting ? '' : await lastingNote([room])), { label: 'Undo', run });
}

/** @param {Room} room */
export async function keepRoom(room) {
  if (await tune(room, room.off ? null : (room.station ?? ''), true)) notify(`${room.name} stays as it is`);
}

/** @param {Room[]} rooms */
export const limitOf = rooms => Math.max(...rooms.flatMap(room => room.speakers).map(speaker => speaker.max_volume_percent));

/**
 * @param {Room} room
 * @returns {Volume}
 */
export function volumeOfRoom(room) {
  /** @type {(level: Level, fields: Partial<Room>) => unknown} */
  const send = (level, fields) =>
    command(post('site/volume', { room: room.id, ...level }), { lane: room.id, apply: setting(room, fields) });
  return {
    name: room.name,
    lane: room.id,
    percent: room.volume_percent ?? 0,
    limit: limitOf([room]),
    muted: room.muted,
    setPercent: percent => send({ percent }, { volume_percent: percent, muted: false }),
    setMuted: muted => send({ muted }, { muted }),
  };
}

/** @param {Room} room It is muted, or at 0 %. */
export function makeAudible(room) {
  const { percent, setMuted, setPercent } = volumeOfRoom(room);
  if (!percent) setPercent(AUDIBLE_PERCENT);
  setMuted(false);
}

/** @typedef {Site & { levels?: Record<string, Level> }} SiteWithLevels `levels` has pending changes. */

/**
 * The rooms of a station as one, as loud as the loudest. The node keeps their balance, so their own sliders wait for its report.
 * @param {SiteWithLevels} site
 * @param {Station} station
 * @returns {Volume | null} Null if it has no room with a volume.
 */
export function volumeOfStation(site, station) {
  const lane = `station ${station.name ?? ''}`;
  const roomsOf = (/** @type {Site} */ site) =>
    site.rooms.filter(room => room.online && room.volume_percent !== null && isOn(room, station.name));
  const levelOf = (/** @type {SiteWithLevels} */ site) => ({
    percent: Math.max(...roomsOf(site).map(room => room.volume_percent ?? 0)),
    muted: roomsOf(site).every(room => room.muted),
    ...site.levels?.[lane],
  });
  const send = (/** @type {Level} */ change) =>
    command(post('site/volume', { station: station.name ?? '', ...change }), {
      lane,
      apply: (/** @type {SiteWithLevels} */ site) => {
        const before = levelOf(site);
        site.levels = { ...site.levels, [lane]: { ...site.levels?.[lane], ...change } };
        return JSON.stringify(before) !== JSON.stringify(levelOf(site));
      },
    });
  if (!roomsOf(site).length) return null;
  const { percent, muted } = levelOf(site);
  /** Moving the slider unmutes it. Rooms that were muted on their own stay muted. @param {number} percent */
  const setPercent = percent => {
    if (muted) send({ muted: false });
    send({ percent });
  };
  const isEveryRoom = site.rooms.every(room => isOn(room, station.name));
  return {
    name: isEveryRoom ? 'All rooms' : roomsLabel(roomsOf(site)),
    lane,
    percent,
    limit: limitOf(roomsOf(site)),
    muted,
    setPercent,
    setMuted: muted => send({ muted }),
  };
}
