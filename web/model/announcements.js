// Announcements. Without HTTPS a page has no microphone, so it uploads a file from the phone's own recorder.

/** @import { ParametersOf } from './request-types.js' */
/** @import { Queue } from './types.js' */

import { command } from './commands.js';
import { fetchOnce, Refusal } from './node.js';
import { post, postFile } from './requests.js';
import { state } from './store.js';
import { warningsOf } from './text.js';

/** How long the node may take to answer, once it has the recording. */
const UPLOAD_MS = 300000;

/**
 * Sends a recording, and resolves to a sentence about the outcome.
 * @param {File} file
 * @param {ParametersOf<'announce'>} parameters
 */
export async function announce(file, parameters) {
  try {
    const response = await fetchOnce(postFile('announce', file, parameters), { timeoutMs: UPLOAD_MS });
    const sent = await response.json();
    if ('error' in sent) return sent.error;
    if (state.site.timetable?.alarm) return `Sent ${file.name}, but the emergency alarm silences all announcements.`;
    const notes = 'rooms' in sent ? [`It will play in: ${sent.rooms.join(', ')}`, ...warningsOf(sent)] : ['It will play next'];
    return `Sent ${file.name}. ${notes.join('. ')}.`;
  } catch (error) {
    return error instanceof Refusal ? error.message : 'The connection was lost. Choose the recording again.';
  }
}

/** Stops the announcements to the node's station, and those to chosen rooms. */
export const stopAnnouncements = () =>
  command(post('announce/cancel'), {
    topic: 'queue',
    apply: (/** @type {Queue} */ queue) => queue.announcements > 0 && Boolean(Object.assign(queue, { announcements: 0 })),
  });
