// Edits of what the site saves: settings, playlists, radios and the timetable.
//
// The node decides. An edit carries the revision that the user saw, and the node refuses it if it would overwrite a later change. The
// response names the change, and Undo asks the node to take back just that one.

/** @import { ApiRequest, EditRoute } from './request-types.js' */

import { command } from './commands.js';
import { call } from './node.js';
import { sendAsking } from './questions.js';
import { guarded, post, withId } from './requests.js';
import { notify } from './store.js';
import { warningsOf } from './text.js';

/**
 * Sends the edit of a form. It throws, so that the form can show the error beside what was typed.
 * @template {EditRoute} R
 * @param {ApiRequest<R>} request
 * @param {number} [revision]
 */
export const sendEdit = (request, revision) => sendAsking(withId(guarded(request, revision)), call);

/**
 * Sends the edit of a form, and confirms it.
 * @param {ApiRequest<EditRoute>} request
 * @param {string} message
 * @param {number} [revision]
 */
export const submit = async (request, message, revision) => confirmChange(message, await sendEdit(request, revision));

/**
 * Sends the edit of a button, and confirms it or shows the error. Resolves to whether it succeeded.
 * @param {ApiRequest<EditRoute>} request
 * @param {string} message
 * @param {number} [revision]
 * @param {Parameters<typeof command>[1]} options
 */
export async function press(request, message, revision, options = { lane: 'edits' }) {
  const response = await command(guarded(request, revision), options);
  return response !== null && confirmChange(message, response);
}

/**
 * Confirms a change, with the node's warnings and an Undo button.
 * @param {string} message
 * @param {{ warnings?: string[], plain_warnings?: string[] | null, change?: string | null }} response
 */
export function confirmChange(message, response) {
  const [warnings, { change }] = [warningsOf(response), response];
  const sentences = [message, ...warnings.map(warning => warning.charAt(0).toUpperCase() + warning.slice(1).replace(/\.$/, ''))];
  const action = change ? { label: 'Undo', run: () => undo(change), needsStaff: true } : undefined;
  notify(warnings.length ? `${sentences.join('. ')}.` : message, action);
  return true;
}

/** @param {string} change */
export async function undo(change) {
  const response = await command(post('site/undo', { change }), { lane: 'edits' });
  if (response) notify(`Undid the change that ${response.undone}`);
}

/**
 * Makes a change again, by taking back its undo.
 * @param {string} undoneBy The id of the undo.
 * @param {string} what What the change did.
 */
export async function redo(undoneBy, what) {
  if (await command(post('site/undo', { change: undoneBy }), { lane: 'edits' })) notify(`Redid the change that ${what}`);
}
