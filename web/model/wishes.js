// A guest's wishes. The browser remembers how to recognise them, so that it can offer to withdraw them.

/** @import { Choice, Entry } from './types.js' */

import { recallJson, remember } from './browser.js';
import { command } from './commands.js';
import { queueTopic, shownStation, stationPath } from './stations.js';
import { notify } from './store.js';

/** A guest gets another tag with each new IP address. */
const MOST_TAGS = 10;

/** The tags of this guest, oldest first. @type {string[]} */
let tags = recallJson('wishes') ?? [];

/**
 * The second half of a wish's id stands for its guest. The first half changes when the queue is replaced around the wish.
 * @param {string} id
 */
const tagOf = id => id.slice(16);

/** @param {Entry} song */
export const isOwnWish = song => song.wish && song.state === 'waiting' && tags.includes(tagOf(song.id));

/**
 * @param {Choice} choice
 * @param {string} name
 */
export async function wish(choice, name) {
  const station = shownStation();
  notify(`Adding “${name}”…`);
  const response = await command(stationPath('enqueue', station), { ...choice, when: 'wish' }, { topic: queueTopic() });
  if (!response) return;
  tags = [...new Set([...tags, tagOf(response.first)])].slice(-MOST_TAGS);
  remember('wishes', JSON.stringify(tags));
  notify(`Your wish “${name}” is in the queue`, { label: 'Undo', run: () => withdraw(response.first, name, station) });
}

/**
 * @param {string} song Its id in the queue.
 * @param {string} name
 */
export async function withdraw(song, name, station = shownStation()) {
  if (await command(stationPath('withdraw', station), { song }, { topic: queueTopic() })) notify(`Withdrew your wish “${name}”`);
}
