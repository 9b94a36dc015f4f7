// The site's problems, by the room or station that has them.
// The nodes find the problems; the page shows them, and clears those that would last.

/** @import { Problem, Room } from './types.js' */

import { fetchOnce, Refusal } from './node.js';
import { postEmpty } from './requests.js';
import { usedStations } from './stations.js';
import { notify, state } from './store.js';
import { isSameName } from './text.js';

const OF_LIBRARY = ['folder_unavailable', 'files_left_out', 'playlist_incomplete'];
const OF_TIMETABLE = [
  'music_cannot_start',
  'clock_untrusted',
  'clock_wrong',
  'cannot_ring',
  'bell_rang_early',
  'rule_unheard',
  'alarm_held',
];

/** @param {Problem} problem */
export const isUrgent = ({ level }) => level === 'urgent';

/**
 * The tab that lists a note; null if it appears beside its room or station.
 * @param {Problem} problem
 */
export function tabOf(problem) {
  const { code, room, station } = problem;
  if (OF_LIBRARY.includes(code)) return 'library';
  if (OF_TIMETABLE.includes(code)) return 'timetable';
  if (room === null && station === null) return 'settings';
  const onCards = [...state.site.rooms.flatMap(problemsOfRoom), ...usedStations().flatMap(({ name }) => problemsOfStation(name))];
  return onCards.includes(problem) ? null : 'rooms';
}

/** @param {Room} room */
export const problemsOfRoom = room => state.site.problems.filter(problem => problem.room === room.name);

/**
 * The problems of a station's music, without those of its rooms.
 * @param {string | null} name
 */
export const problemsOfStation = name =>
  state.site.problems.filter(({ room, station }) => room === null && station !== null && isSameName(station, name || '-'));

/**
 * Whether this is about a listener that has vanished, such as a laptop. The site lists an offline room only if it is resident.
 * @param {Problem} problem
 */
export const isLostListener = ({ code, room }) => code === 'room_offline' && !state.site.rooms.some(({ name }) => name === room);

/**
 * Takes a listener off the list of missing ones.
 * Only its station's leader has that list, and the page can reach only that of the node's station.
 * @param {string} name
 */
export async function dismissListener(name) {
  const elsewhere = `This page cannot reach the music that ${name} played. Try again on the page of a computer that plays it.`;
  const leader = state.peers.find(peer => peer.role === 'leader');
  const node = leader?.page && !leader.is_here ? { origin: new URL(leader.page).origin, id: leader.id } : undefined;
  try {
    await fetchOnce(postEmpty('/dismiss', { name }), { node });
    notify(`Dismissed ${name}`);
  } catch (error) {
    notify(error instanceof Refusal && ![404, 409].includes(error.status) ? error.message : elsewhere);
  }
}
