// The site's problems, by the room or station that has them. The nodes find the problems; the page only shows them.

/** @import { Room } from './types.js' */

import { state } from './store.js';
import { isSameName } from './text.js';

/** @param {Room} room */
export const problemsOfRoom = room => state.site.problems.filter(problem => problem.room === room.name);

/**
 * The problems of a station's music, without those of its rooms.
 * @param {string | null} name
 */
export const problemsOfStation = name =>
  state.site.problems.filter(({ room, station }) => room === null && station !== null && isSameName(station, name || '-'));
