// Announcements. Without HTTPS a page has no microphone, so it uploads a file from the phone's own recorder.

/** @import { Queue } from './types.js' */

import { command } from './commands.js';
import { Refusal, request } from './node.js';

/** Long enough for a minute of video over a poor connection. */
const UPLOAD_MS = 300000;

/**
 * Sends a recording, and resolves to a sentence about the outcome.
 * @param {File} file
 * @param {string[]} parameters Those of POST /api/v1/announce.
 */
export async function announce(file, parameters) {
  try {
    const response = await request(`/api/v1/announce?${parameters.join('&')}`, { body: file, timeoutMs: UPLOAD_MS });
    const { error, rooms, warnings = [] } = await response.json();
    return error ?? `${[`Sent ${file.name}`, rooms ? `It will play in: ${rooms.join(', ')}` : 'It will play next', ...warnings].join('. ')}.`;
  } catch (error) {
    return error instanceof Refusal ? error.message : 'The connection was lost. Choose the recording again.';
  }
}

/** Stops the announcements to the node's station, and those to chosen rooms. */
export const stopAnnouncements = () => command('announce/cancel', {}, {
  topic: 'queue',
  apply: (/** @type {Queue} */ queue) => queue.announcements > 0 && Boolean(Object.assign(queue, { announcements: 0 })),
});
