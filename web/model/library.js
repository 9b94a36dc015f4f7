// Adding to the queue from the library, and editing playlists and radios.

/** @import { Choice, LibraryChoice, Song } from './types.js' */

import { command } from './commands.js';
import { press, submit } from './edits.js';
import { hoursFor } from './hours.js';
import { call } from './node.js';
import { upcoming, whenNextPlays } from './queue.js';
import { get, post } from './requests.js';
import { queueTopic, shownStation, showsOwnStation, stationLabel, toStation, usedStations } from './stations.js';
import { notify, state } from './store.js';
import { count, titleOf } from './text.js';

/** @typedef {{ entry: number, song: Song }} Entry A song in a playlist, and the id of its place there. */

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
  const message = when === 'next' ? `${what} ${whenNextPlays()}` : `Added ${what} to the queue`;
  notify(`${message}${where}${response.skipped ? `. Left out ${count(response.skipped, 'unavailable song')}.` : ''}`);
}

export async function rescan() {
  if (await command(post('library/rescan'))) notify('Checking the folders for changes');
}

/**
 * @param {string} name
 * @param {LibraryChoice} choice
 */
export const createPlaylist = (name, choice = { songs: [] }) => submit(post('playlists/save', { name, ...choice }), `Created “${name}”`);

/**
 * @param {string} name
 * @param {LibraryChoice} choice
 */
export const addToPlaylist = (name, choice) => press(post('playlists/add', { name, ...choice }), `Added to “${name}”`);

/** @param {string} name */
export async function saveQueue(name) {
  const message = `Saved the queue as “${name}”`;
  if (showsOwnStation()) return submit(post('playlists/save', { name, queue: true }), message);
  const queue = await call(toStation(get('queue', { around: MOST_SAVED })));
  const songs = [...queue.songs.filter(song => song.state === 'playing'), ...upcoming(queue)];
  return submit(post('playlists/save', { name, songs: songs.flatMap(song => song.library_id ?? []) }), message);
}

/**
 * @param {string} name
 * @param {Entry} moved
 * @param {Entry} [previous] The one to put it behind; none for the top.
 */
export const moveInPlaylist = (name, { entry, song }, previous) =>
  press(post('playlists/move', { name, entry, after: previous?.entry }), `Moved “${titleOf(song)}”`);

/**
 * @param {string} name
 * @param {Entry} removed
 */
export const removeFromPlaylist = (name, { entry, song }) => press(post('playlists/remove', { name, entry }), `Removed “${titleOf(song)}”`);

/**
 * @param {string} name
 * @param {string} new_name
 * @param {number} revision
 */
export const renamePlaylist = (name, new_name, revision) =>
  submit(post('playlists/rename', { name, new_name }), `Renamed to “${new_name}”`, revision);

/**
 * @param {string} name
 * @param {number} revision
 */
export const deletePlaylist = (name, revision) => press(post('playlists/delete', { name }), `Deleted “${name}”`, revision);

/** The radios, and a revision that they are at least as new as. */
export async function readRadios() {
  const { revision } = state.site;
  return { ...(await call(get('radios'))), revision };
}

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
