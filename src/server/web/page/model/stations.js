// The station that the page shows and controls, and the way to each station in the API.

/** @import { Station } from './types.js' */

import { state } from './store.js';
import { isSameName } from './text.js';

/** @param {string | null} name */
export const stationLabel = name => name || 'Main';

/** @param {string | null} name */
export const findStation = name => state.site.stations.find(station => isSameName(station.name, name));

/**
 * The station that the user chose, or else the node's own. A node whose room is off has none, and shows one that is on air.
 * @returns {Station | undefined}
 */
export function shownStation() {
  const { stations } = state.site;
  const chosen = state.chosen === null ? undefined : findStation(state.chosen);
  return chosen ?? stations.find(station => station.is_here) ?? stations.find(station => station.on_air);
}

/** Whether the shown station is the node's own, whose queue arrives as events. */
export const showsOwnStation = () => shownStation()?.is_here ?? true;

export const queueTopic = () => showsOwnStation() ? 'queue' : 'otherQueue';

/**
 * The path of a request to a station, after /api/v1/.
 * @param {string} request
 * @param {{ name: string | null, is_here?: boolean } | undefined} station
 */
export const stationPath = (request, station = shownStation()) =>
  !station || station.is_here ? request : `stations/${encodeURIComponent(station.name || '-')}/${request}`;
