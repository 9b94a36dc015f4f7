// Announcements. Without HTTPS a page has no microphone, so it uploads a file from the phone's own recorder.

/** @import { Queue } from './types.js' */

import { remember } from './browser.js';
import { command } from './commands.js';
import { fetchOnce, Refusal } from './node.js';
import { post, postFile } from './requests.js';
import { roomOf } from './rooms.js';
import { state, update } from './store.js';
import { warningsOf } from './text.js';

/** How long the node may take to answer, once it has the recording. */
const UPLOAD_MS = 300000;

export const EVERYWHERE = 'everywhere';

/** @param {Partial<typeof state.announcing>} changes */
export function chooseAnnouncing(changes) {
  update({ announcing: { ...state.announcing, ...changes } });
  remember('announcing', JSON.stringify(state.announcing));
}

/** The rooms to announce in, as parameters; null if the chosen room has been removed. */
export function chosenPlace() {
  const { target } = state.announcing;
  if (target === EVERYWHERE) return { everywhere: '' };
  const room = roomOf(target);
  return room ? { room: [room.name] } : target ? null : {};
}

/**
 * Sends a recording to the chosen place, and resolves to a sentence about the outcome.
 * @param {File} file
 */
export async function announce(file) {
  const place = chosenPlace();
  if (!place) return 'The chosen room has been removed. Choose another one.';
  const parameters = { ...place, chime: state.announcing.hasChime ? '' : undefined };
  try {
    const response = await fetchOnce(postFile('announce', file, parameters), { timeoutMs: UPLOAD_MS });
    const sent = await response.json();
    if ('error' in sent) return sent.error;
    if (state.site.timetable?.alarm)
      return `Sent ${file.name}, but the emergency alarm silences it. If the alarm ends first, the rest is heard.`;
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
