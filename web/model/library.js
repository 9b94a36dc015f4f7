// Adding to the queue from the library, and editing playlists and radios.

/** @import { Choice, LibraryChoice, Song } from './types.js' */

import { command } from './commands.js';
import { confirmChange, press, sendEdit, submit } from './edits.js';
import { hoursFor } from './hours.js';
import { whyItWaits } from './queue.js';
import { post } from './requests.js';
import { queueTopic, shownStation, stationLabel, toStation, usedStations } from './stations.js';
import { notify, state } from './store.js';
import { count, isSameName, titleOf } from './text.js';

/** @typedef {{ entry: number, song: Song }} Entry A song in a playlist, and the id of its place there. */

/** @typedef {{ id: string, name: string }} Playlist A saved playlist. Requests name it by its id, which survives a rename. */

/** @param {string} idOrName */
export const findPlaylist = idOrName => state.site.playlists.find(({ id, name }) => id === idOrName || isSameName(name, idOrName));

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
  const waits = whyItWaits(response.first);
  const sentences = [
    when === 'next' ? `${what} ${waits || 'plays next'}${where}` : `Added ${what} to the queue${where}`,
    when === 'end' && waits && `It ${waits}`,
    response.skipped && `Left out ${count(response.skipped, 'unavailable song')}`,
  ].filter(Boolean);
  notify(sentences.length > 1 ? `${sentences.join('. ')}.` : sentences.join(''));
}

export async function rescan() {
  if (await command(post('library/rescan'))) notify('Checking the folders for changes');
}

/**
 * @param {string} name
 * @param {LibraryChoice} choice
 */
export async function createPlaylist(name, choice = { songs: [] }) {
  const response = await sendEdit(post('playlists/save', { name, ...choice }));
  return confirmChange(`${response.replaced ? 'Replaced' : 'Created'} “${name}”`, response);
}

/**
 * @param {Playlist} playlist
 * @param {LibraryChoice} choice
 */
export const addToPlaylist = ({ id, name }, choice) => press(post('playlists/add', { name: id, ...choice }), `Added to “${name}”`);

/** @param {string} name */
export async function saveQueue(name) {
  const shown = shownStation();
  const response = await sendEdit(post('playlists/save', { name, queue: true, station: shown && (shown.name ?? '-') }));
  const leftOut = response.skipped ? `, without ${count(response.skipped, 'item')} from outside the library, such as a radio` : '';
  return confirmChange(`Saved the queue as “${name}”${leftOut}`, response);
}

/**
 * @param {string} playlist Its id.
 * @param {Entry} moved
 * @param {Entry} [previous] The one to put it behind; none for the top.
 */
export const moveInPlaylist = (playlist, { entry, song }, previous) =>
  press(post('playlists/move', { name: playlist, entry, after: previous?.entry }), `Moved “${titleOf(song)}”`);

/**
 * @param {string} playlist Its id.
 * @param {Entry} removed
 */
export const removeFromPlaylist = (playlist, { entry, song }) =>
  press(post('playlists/remove', { name: playlist, entry }), `Removed “${titleOf(song)}”`);

/**
 * @param {string} playlist Its id.
 * @param {string} new_name
 * @param {number} revision
 */
export const renamePlaylist = (playlist, new_name, revision) =>
  submit(post('playlists/rename', { name: playlist, new_name }), `Renamed to “${new_name}”`, revision);

/** @param {Playlist} playlist */
export const deletePlaylist = ({ id, name }) => press(post('playlists/delete', { name: id }), `Deleted “${name}”`, state.site.revision);

/**
 * @param {{ name: string, address: string, instead_of?: string }} radio
 * @param {number} revision
 */
export const saveRadio = (radio, revision) => submit(post('radios/save', radio), `Saved “${radio.name}”`, revision);

/**
 * @param {string} name
 * @param {number} revision
 */
export const deleteRadio = (name, revision) => press(post('radios/delete', { name }), `Deleted “${name}”`, revision);
