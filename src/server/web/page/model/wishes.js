// A guest's wishes. The browser remembers which ones it has made, so that it can offer to withdraw them.

/** @import { Choice, Entry } from './types.js' */

import { recallJson, remember } from './browser.js';
import { command } from './commands.js';
import { queueTopic, shownStation, stationPath } from './stations.js';
import { notify } from './store.js';

/** The highest limit that a site can set for the waiting wishes of one guest. */
const MOST_REMEMBERED = 100;

/** The ids in the queue, oldest first. @type {string[]} */
let own = recallJson('wishes') ?? [];

/** @param {Entry} song */
export const isOwnWish = song => song.state === 'waiting' && own.includes(song.id);

/**
 * @param {Choice} choice
 * @param {string} name
 */
export async function wish(choice, name) {
  const station = shownStation();
  notify(`Adding “${name}”…`);
  const response = await command(stationPath('enqueue', station), { ...choice, when: 'wish' }, { topic: queueTopic() });
  if (!response) return;
  own = [...own, response.first].slice(-MOST_REMEMBERED);
  remember('wishes', JSON.stringify(own));
  notify(`Your wish “${name}” is in the queue`, { label: 'Undo', run: () => withdraw(response.first, name, station) });
}

/**
 * @param {string} song Its id in the queue.
 * @param {string} name
 */
export async function withdraw(song, name, station = shownStation()) {
  if (await command(stationPath('withdraw', station), { song }, { topic: queueTopic() })) notify(`Withdrew your wish “${name}”`);
}
