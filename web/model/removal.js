// Removal of music folders that are away. No Undo brings them back, so it is never part of another change.
//
// The page must never remove more folders than it has shown.

/** @import { Source } from './types.js' */

import { call, fetchOnce, nodeOrigin, Refusal } from './node.js';
import { get, post } from './requests.js';

/**
 * What the library would lose.
 * @typedef {object} Loss
 * @property {Source[]} sources
 * @property {number} songs How many songs no other folder has.
 */

/**
 * @param {string | undefined} computer Undefined for all computers.
 * @returns {Promise<Loss>}
 */
export async function readLoss(computer) {
  const { sources, total } = await call(get('library/away', { computer, limit: 1 }));
  return { sources, songs: total };
}

/** @param {Loss} loss */
const summaryOf = ({ sources, songs }) => JSON.stringify([songs, sources.map(({ computer, folder }) => [computer, folder]).sort()]);

/**
 * Removes the folders of `shown`. Throws an error that can be shown if the node would now remove anything else.
 * @param {string | undefined} computer
 * @param {Loss} shown
 */
export async function forgetFolders(computer, shown) {
  const origin = nodeOrigin();
  const loss = await readLoss(computer);
  if (origin !== nodeOrigin() || summaryOf(loss) !== summaryOf(shown)) throw new Error('The list has changed. Check it, and try again.');
  if (!loss.sources.length) return;
  try {
    // `call` could repeat this at another node.
    await fetchOnce(post('library/rescan', { forget: true, computer }));
  } catch (error) {
    throw error instanceof Refusal ? error : new Error('The connection was lost. Try again.');
  }
}
