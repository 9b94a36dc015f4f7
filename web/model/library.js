// Adding to the queue from the library, and editing playlists and radios.

/** @import { ApiRequest, CommandRoute } from './request-types.js' */
/** @import { Choice, LibraryChoice, Radio, Song } from './types.js' */

import { command } from './commands.js';
import { hoursFor } from './hours.js';
import { call } from './node.js';
import { upcoming } from './queue.js';
import { get, post } from './requests.js';
import { queueTopic, shownStation, showsOwnStation, stationLabel, toStation, usedStations } from './stations.js';
import { notify } from './store.js';
import { count, isSameName, titleOf } from './text.js';

/** The most songs of another station's queue that are saved as a playlist. */
const MOST_SAVED = 1000;

/**
 * Adds to the queue of the shown station.
 * @param {Choice} choice
 * @param {string} name What the user calls the choice.
 * @param {'next' | 'end'} when
 */
export async function enqueue(choice, name, when) {
  const where = usedStations().length > 1 ? ` in ${stationLabel(shownStation()?.name ?? null)}` : '';
  notify(`Adding “${name}”…`);
  const interlude = hoursFor(shownStation()?.name ?? null) === 'open' || undefined;
  const response = await command(toStation(post('enqueue', { ...choice, when, interlude })), { topic: queueTopic() });
  if (!response) return;
  const what = response.added > 1 ? `“${name}” (${count(response.added, 'song')})` : `“${name}”`;
  const message = when === 'next' ? `${what} plays next` : `Added ${what} to the queue`;
  notify(`${message}${where}${response.skipped ? `. Left out ${count(response.skipped, 'unavailable song')}.` : ''}`);
}

/**
 * Sends a command, and confirms it with `message`. Resolves to whether it succeeded.
 * @param {ApiRequest<CommandRoute>} request
 * @param {string} message
 * @param {() => unknown} [undo]
 */
async function edit(request, message, undo) {
  const isDone = Boolean(await command(request));
  if (isDone) notify(message, undo && { label: 'Undo', run: undo });
  return isDone;
}

export const rescan = () => edit(post('library/rescan'), 'Checking the folders for changes');

/** @param {string} name */
export const createPlaylist = name => edit(post('playlists/save', { name, songs: [] }), `Created “${name}”`);

/**
 * @param {string} name
 * @param {LibraryChoice} choice
 */
export const addToPlaylist = (name, choice) => edit(post('playlists/add', { name, ...choice }), `Added to “${name}”`);

/** @param {string} name */
export async function saveQueue(name) {
  const message = `Saved the queue as “${name}”`;
  if (showsOwnStation()) return edit(post('playlists/save', { name, queue: true }), message);
  const queue = await call(toStation(get('queue', { around: MOST_SAVED }))).catch(error => notify(error.message));
  if (!queue) return false;
  const songs = [...queue.songs.filter(song => song.state === 'playing'), ...upcoming(queue)];
  return edit(post('playlists/save', { name, songs: songs.flatMap(song => song.library_id ?? []) }), message);
}

/**
 * @param {string} name
 * @param {number} position
 * @param {number} to
 */
export const moveInPlaylist = (name, position, to) => command(post('playlists/move', { name, position, to }));

/**
 * @param {string} name
 * @param {number} position
 * @param {Song} song
 */
export function removeFromPlaylist(name, position, song) {
  const undo = async () => {
    const list = await call(get('playlists', { name, limit: 1 })).catch(error => notify(error.message));
    if (!list || !('songs' in list)) return;
    if ((await addToPlaylist(name, { songs: [song.id] })) && position < list.total) moveInPlaylist(name, list.total, position);
  };
  return edit(post('playlists/remove', { name, position }), `Removed “${titleOf(song)}”`, song.title === undefined ? undefined : undo);
}

/**
 * @param {string} name
 * @param {string} new_name
 */
export const renamePlaylist = (name, new_name) => edit(post('playlists/rename', { name, new_name }), `Renamed to “${new_name}”`);

/** @param {string} name */
export const deletePlaylist = name => edit(post('playlists/delete', { name }), `Deleted “${name}”`);

/**
 * @param {string} name
 * @param {string} address
 */
export const saveRadio = (name, address) => edit(post('radios/save', { name, address }), `Saved “${name}”`);

/**
 * @param {string} name
 * @param {string} address
 */
export const deleteRadio = (name, address) => edit(post('radios/delete', { name }), `Deleted “${name}”`, () => saveRadio(name, address));

/**
 * Saves the edited fields of a radio's form. Somebody else may have changed the others since it was opened.
 * @param {Radio} shown
 * @param {string} name
 * @param {string} address
 */
export async function changeRadio(shown, name, address) {
  if (name === shown.name && address === shown.address) return true;
  const current = (await call(get('radios'))).radios.find(radio => isSameName(radio.name, shown.name));
  if (!current) throw new Error(`Somebody has renamed or deleted “${shown.name}”. Close this form, and check the list.`);
  const isSaved = await saveRadio(
    name === shown.name ? current.name : name,
    address === shown.address ? (current.address ?? address) : address,
  );
  if (!isSaved || isSameName(name, shown.name)) return isSaved;
  return Boolean(await command(post('radios/delete', { name: shown.name })));
}
