// Opening hours, as the site reports them, and the way back to their music.

/** @import { Action } from './store.js' */
/** @import { Room } from './types.js' */

import { command } from './commands.js';
import { post } from './requests.js';
import { tune } from './rooms.js';
import { findStation, roomsLabel, roomsOn } from './stations.js';
import { notify } from './store.js';

/**
 * The hours that apply to music chosen for a station: its own, and those of the rooms that will go back from it.
 * @param {string | null} station
 * @param {Room[]} moved The rooms that are about to move there.
 * @param {boolean} isLasting Whether they move for good.
 * @returns {'open' | 'closed' | 'none'}
 */
export function hoursFor(station, moved = [], isLasting = false) {
  const away = visitorsOf(station).filter(room => !moved.some(({ id }) => id === room.id));
  const all = [findStation(station)?.hours, ...[...away, ...(isLasting ? [] : moved)].map(hoursAtHome)];
  if (all.some(hours => hours?.rule)) return 'open';
  return all.some(Boolean) ? 'closed' : 'none';
}

/**
 * The rooms that have moved to a station temporarily.
 * @param {string | null} station
 */
export const visitorsOf = station => roomsOn(station).filter(room => room.temporary && room.home !== undefined);

/**
 * What brings the usual music back to a station's rooms; null if they have it, or there is none.
 * @param {string | null} station
 * @param {boolean} isOver The station has no current song, or its loop has been cleared.
 * @returns {Action | null}
 */
export function wayBack(station, isOver) {
  const { rule, music, playing } = findStation(station)?.hours ?? {};
  if (rule && (!playing || isOver)) {
    const run = async () => {
      if (await command(post('schedule/try', { rule, keep_wishes: true }), { lane: 'play' })) notify(`Going back to ${music}`);
    };
    return { label: `Back to ${music}`, run };
  }
  const rooms = visitorsOf(station);
  if (!rooms.length) return null;
  const [usual, ...others] = new Set(rooms.map(hoursAtHome).map(hours => hours?.playing && hours.music));
  return { label: usual && !others.length ? `Back to ${usual}` : `Move ${roomsLabel(rooms)} back`, run: () => sendHome(rooms) };
}

/** @param {Room[]} rooms */
async function sendHome(rooms) {
  const results = await Promise.all(rooms.map(room => tune(room, homeOf(room), true)));
  if (results.every(Boolean)) notify(`Moved ${roomsLabel(rooms)} back`);
}

/**
 * The station to which a room returns from a temporary move. It is empty for the unnamed one, and null for off.
 * @param {Room} room
 */
function homeOf({ temporary, home, off, station }) {
  if (temporary) return home === '-' ? '' : (home ?? null);
  return off ? null : (station ?? '');
}

/** @param {Room} room */
function hoursAtHome(room) {
  const home = homeOf(room);
  return home === null ? null : findStation(home)?.hours;
}
