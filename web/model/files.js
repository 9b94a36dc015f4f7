// Files that travel between the device and the node in one request, such as backups, spreadsheets and sounds.

/** @import { ApiRequest, FileRoute, GetRoute } from './request-types.js' */

import { fetchOnce, Refusal } from './node.js';
import { notify } from './store.js';

/** How long a transfer may make no progress. A slow computer takes a minute to encode a sound. */
const STALL_MS = 120000;
/** How long the browser has to save a download. */
const SAVE_MS = 600000;

/**
 * Resolves to the node's response, or throws an error that can be shown.
 * @template {FileRoute} R
 * @param {ApiRequest<R>} request
 */
export async function upload(request) {
  try {
    return await (await fetchOnce(request, { timeoutMs: STALL_MS })).json();
  } catch (error) {
    throw error instanceof Refusal ? error : new Error('The file could not be sent. Choose it again.');
  }
}

/**
 * Saves a response as a file. A link would not do, because a signature is good for one request only.
 * Resolves to the file, or shows the error and resolves to null.
 * @param {ApiRequest<GetRoute>} request
 * @param {string} name
 */
export async function download(request, name) {
  notify(`Downloading ${name}…`);
  try {
    const file = await (await fetchOnce(request, { timeoutMs: STALL_MS })).blob();
    const href = URL.createObjectURL(file);
    Object.assign(document.createElement('a'), { href, download: name }).click();
    setTimeout(URL.revokeObjectURL, SAVE_MS, href);
    notify(`Downloaded ${name}`);
    return file;
  } catch (error) {
    notify(error instanceof Refusal ? error.message : 'The connection was lost. Try again.');
    return null;
  }
}
