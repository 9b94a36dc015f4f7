// The station that the page shows and controls, and the way to each station in the API.
//
// People think in rooms, so the page calls a station after its rooms, and remembers the user's choice as a room.

/** @import { ApiRequest, StationRoute } from './request-types.js' */
/** @import { Room, Site, Station } from './types.js' */

import { t } from './language.js';
import { withStation } from './requests.js';
import { EMPTY_SITE, state } from './store.js';
import { isSameName } from './text.js';

/** More rooms than this are counted instead of named. */
const MOST_NAMED = 3;

/** @param {string | null} name */
export const stationName = name => name || t('Main');

/** @param {string | null} name */
export const findStation = name => state.site.stations.find(station => isSameName(station.name, name));

/**
 * @param {Room} room
 * @param {string | null} station
 */
export const isOn = (room, station) => !room.off && isSameName(room.station, station);

/**
 * @param {string | null} station
 * @param {Site} site
 */
export const roomsOn = (station, site = state.site) => site.rooms.filter(room => isOn(room, station));

/**
 * "Counter + Terrace", or "Bar + Counter + 3 more".
 * @param {Room[]} rooms
 */
export function roomsLabel(rooms) {
  const names = rooms.map(room => room.name);
  return (
    names.length > MOST_NAMED ? [...names.slice(0, MOST_NAMED - 1), t('{count} more', { count: names.length - MOST_NAMED + 1 })] : names
  ).join(' + ');
}

/**
 * What the page calls a station.
 * @param {string | null} name
 * @param {Site} site
 */
export const stationLabel = (name, site = state.site) =>
  roomsLabel(roomsOn(name, site)) || t('{name} (no room)', { name: stationName(name) });

/**
 * The stations that have a room or are on air.
 * @param {Site} site
 */
export const usedStations = (site = state.site) =>
  site.stations.filter(station => station.on_air || roomsOn(station.name, site).length > 0);

/**
 * The choice that shows this station.
 * @param {string | null} name
 * @param {Room | undefined} room The page follows this room from then on.
 */
export const choiceOf = (name, room = roomsOn(name).find(room => room.online)) => ({ station: name ?? '', room: room?.id ?? '' });

/**
 * The station that the user chose, or else the node's own. A node whose room is off has none, and shows one that is on air.
 * Any node may answer the site's name, so a page that was opened by that name starts with the unnamed station.
 * @returns {Station | undefined}
 */
export function shownStation() {
  const { chosen, site } = state;
  const room = site.rooms.find(room => room.id === chosen?.room && room.online && !room.off);
  const station = chosen ? findStation(room ? room.station : chosen.station) : undefined;
  const main = location.hostname === site.host_name && roomsOn(null).some(room => room.online) ? findStation(null) : undefined;
  return station ?? main ?? site.stations.find(station => station.is_here) ?? site.stations.find(station => station.on_air);
}

/** Whether the shown station is the node's own, whose queue arrives as events. After a reload, only the site's report can tell. */
export const showsOwnStation = () => shownStation()?.is_here ?? !(state.chosen && state.site === EMPTY_SITE);

export const queueTopic = () => (showsOwnStation() ? 'queue' : 'otherQueue');

/**
 * Addresses a request to a station.
 * @template {StationRoute} R
 * @param {ApiRequest<R>} request
 * @param {{ name: string | null, is_here?: boolean } | undefined} station
 */
export function toStation(request, station = shownStation()) {
  if (!station) return request;
  return station.is_here ? { ...request, station: station.name } : withStation(request, station.name);
}
