// A guest's wishes. The node says how to recognise them, so that the page can offer to withdraw them.

/** @import { Choice, Entry } from './types.js' */

import { command } from './commands.js';
import { t } from './language.js';
import { post } from './requests.js';
import { client } from './session.js';
import { queueTopic, shownStation, toStation } from './stations.js';
import { notify, state } from './store.js';
import { forgetUploads } from './uploads.js';

/** @param {Entry} song */
export const isOwnWish = song => song.wish && song.state === 'waiting' && Boolean(client.wish_tag) && song.id.endsWith(client.wish_tag);

/**
 * The tag of a wish that staff have made is 0.
 * @param {Entry} song
 */
export const isGuestsWish = song => song.wish && !song.id.endsWith('00000000');

/**
 * Whether somebody's wish for this song of the library is waiting or playing.
 * @param {string} id
 */
export const isWished = id => state[queueTopic()].songs.some(song => song.wish && song.library_id === id && song.state !== 'played');

/**
 * @param {Choice} choice
 * @param {string} name
 */
export async function wish(choice, name) {
  const station = shownStation();
  notify(t('Adding “{name}”…', { name }));
  const response = await command(toStation(post('enqueue', { ...choice, when: 'wish' }), station), { topic: queueTopic() });
  const song = response?.first;
  if (!song) return;
  notify(t('Your wish “{name}” is in the queue', { name }), { label: t('Undo'), run: () => withdraw(song, name, station) });
}

/**
 * @param {string} song Its id in the queue.
 * @param {string} name
 */
export async function withdraw(song, name, station = shownStation()) {
  if (!(await command(toStation(post('withdraw', { song }), station), { topic: queueTopic() }))) return;
  forgetUploads(song);
  notify(t('Withdrew your wish “{name}”', { name }));
}
