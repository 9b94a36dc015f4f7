// Commands for rooms: their stations and volumes.

/** @import { Room, Site, Station } from './types.js' */

import { command } from './commands.js';
import { call } from './node.js';
import { playingOf } from './queue.js';
import { findStation, stationLabel, stationPath } from './stations.js';
import { notify } from './store.js';
import { isSameName } from './text.js';

/**
 * What a volume slider controls: one room, or all rooms of a station.
 * @typedef {{ name: string, lane: string, percent: number, muted: boolean, setPercent: (percent: number) => void,
 *   setMuted: (muted: boolean) => void }} Volume
 */

/**
 * @param {Room} room
 * @param {string | null} station
 */
export const isOn = (room, station) => !room.off && isSameName(room.station, station);

/**
 * Returns a function that gives a room these fields, for `command`.
 * @param {Room} room
 * @param {Partial<Room>} fields
 */
const setting = ({ id }, fields) => (/** @type {Site} */ site) => {
  const differs = (/** @type {Room} */ room) => room.id === id && JSON.stringify(room) !== JSON.stringify({ ...room, ...fields });
  const isChange = site.rooms.some(differs);
  site.rooms = site.rooms.map(room => room.id === id ? { ...room, ...fields } : room);
  return isChange;
};

/**
 * @param {Room} room
 * @param {{ name: string | null } | null} station Null turns the room off.
 * @param {boolean} offersUndo
 */
export async function tune(room, station, offersUndo = true) {
  const apply = setting(room, { off: !station, station: station?.name ?? null });
  if (!await command('site/tune', { room: room.id, ...station ? { station: station.name ?? '' } : { off: true } }, { lane: room.id, apply })) return;
  const undo = { label: 'Undo', run: () => tune(room, room.off ? null : { name: room.station }, false) };
  notify(station ? `${room.name} plays ${stationLabel(station.name)}` : `${room.name} is off`, offersUndo ? undo : undefined);
}

/**
 * Tunes a room to a station that is named after the radio, and starts the radio there unless it is already playing.
 * @param {Room} room
 * @param {string} radio
 */
export async function tuneToRadio(room, radio) {
  notify(`Starting “${radio}”…`);
  for (const name of [radio, `${radio} (radio)`]) {
    const station = findStation(name);
    const queue = station?.on_air && await call(stationPath('queue?around=0', station)).catch(() => null);
    const song = queue && playingOf(queue);
    // A station that happens to have the radio's name keeps its own music.
    if (song && (song.duration_ms !== null || song.library_id)) continue;
    const [request, body] = song ? ['resume', {}] : ['enqueue', { radio, when: 'now' }];
    if (await command(stationPath(request, station ?? { name }), body, { lane: room.id })) await tune(room, station ?? { name });
    return;
  }
  notify(`The station “${radio}” is playing other music. Choose that station, and play the radio from the library.`);
}

/**
 * @param {Room} room
 * @returns {Volume}
 */
export function volumeOfRoom(room) {
  // A room with an earlier release can be reached only through its station.
  const isOutdated = room.speakers.some(speaker => speaker.outdated);
  const [path, target] = isOutdated ? [stationPath('volume', findStation(room.station)), room.name] : ['site/volume', room.id];
  /** @type {(body: object, fields: Partial<Room>) => unknown} */
  const send = (body, fields) => command(path, { room: target, ...body }, { lane: room.id, apply: setting(room, fields) });
  return {
    name: room.name,
    lane: room.id,
    percent: room.volume_percent ?? 0,
    muted: room.muted,
    setPercent: percent => send({ percent }, { volume_percent: percent, muted: false }),
    setMuted: muted => send({ muted }, { muted }),
  };
}

/** @typedef {Site & { levels?: Record<string, { percent?: number, muted?: boolean }> }} SiteWithLevels `levels` has pending changes. */

/**
 * The rooms of a station as one, as loud as the loudest. The node keeps their balance, so their own sliders wait for its report.
 * @param {SiteWithLevels} site
 * @param {Station} station
 * @returns {Volume | null} Null if it has no room with a volume.
 */
export function volumeOfStation(site, station) {
  const lane = `station ${station.name ?? ''}`;
  const roomsOf = (/** @type {Site} */ site) => site.rooms.filter(room => room.online && room.volume_percent !== null && isOn(room, station.name));
  const levelOf = (/** @type {SiteWithLevels} */ site) => ({
    percent: Math.max(...roomsOf(site).map(room => room.volume_percent ?? 0)), muted: roomsOf(site).every(room => room.muted), ...site.levels?.[lane],
  });
  const [path, target] = station.on_air ? [stationPath('volume', station), { all: true }] : ['site/volume', { station: station.name ?? '' }];
  const send = (/** @type {{ percent?: number, muted?: boolean }} */ change) => command(path, { ...target, ...change }, {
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
  return { name: 'All rooms', lane, percent, muted, setPercent, setMuted: muted => send({ muted }) };
}
