// Uploads of music files to the node, one at a time: into the queue of its own station, or only into its library.

/** @import { ErrorBody } from './api.js' */
/** @import { KeyOfAny, ResponseOf } from './request-types.js' */
/** @import { Upload } from './store.js' */

import { randomId } from './browser.js';
import { refusalText, t } from './language.js';
import { findNode, isVisiting, urlOf } from './node.js';
import { whyItWaits } from './queue.js';
import { postFile } from './requests.js';
import { isGuest, state, update } from './store.js';
import { duration } from './text.js';

/**
 * @param {File[]} files
 * @param {boolean} isQueued
 */
export function addFiles(files, isQueued) {
  /** @type {Upload[]} */
  const added = files.map(file => ({
    id: randomId(),
    file,
    title: file.name,
    isQueued,
    stage: 'waiting',
    note: t('waiting'),
    share: null,
  }));
  update({ uploads: [...state.uploads.filter(({ stage }) => stage !== 'done'), ...added] });
  sendNext();
}

/**
 * @param {DataTransfer} dropped
 * @param {boolean} isQueued
 */
export async function addDropped(dropped, isQueued) {
  for (const entry of [...dropped.items].flatMap(item => item.webkitGetAsEntry() ?? [])) addFiles(await filesOf(entry), isQueued);
}

/** @param {Upload} upload */
export const retry = upload => change(upload, { stage: 'waiting', note: t('waiting') });

/** @param {Upload} upload */
export function dismiss(upload) {
  upload.request?.abort();
  update({ uploads: state.uploads.filter(other => other !== upload) });
  sendNext();
}

/** @param {string} song The id of a song that has been deleted from the library, or withdrawn. */
export const forgetUploads = song => update({ uploads: state.uploads.filter(upload => upload.song !== song) });

/**
 * The uploads to list, with notes that are true now: a song that has left the queue is left out, and one that cannot play yet says why.
 * @param {boolean} isQueued
 */
export function listedUploads(isQueued) {
  const uploads = state.uploads.filter(upload => upload.isQueued === isQueued);
  if (!isQueued) return uploads;
  const { songs, total } = state.queue;
  const waits = whyItWaits(null, state.queue);
  const isWhole = songs.length >= total;
  return uploads.flatMap(upload => {
    if (upload.stage !== 'added' && upload.stage !== 'done') return upload;
    const place = songs.find(song => song.id === upload.song)?.state ?? (isWhole ? 'gone' : 'waiting');
    if (upload.stage === 'done' && (place === 'gone' || place === 'played')) return [];
    return waits && place === 'waiting' && !isGuest() ? { ...upload, note: `${upload.note}; it ${waits}` } : upload;
  });
}

/**
 * @param {Upload} upload
 * @param {Partial<Upload>} changes
 */
function change(upload, changes) {
  Object.assign(upload, changes);
  update();
  sendNext();
}

async function sendNext() {
  const upload = state.uploads.find(({ stage }) => stage === 'waiting');
  if (!upload || state.uploads.some(({ stage }) => stage === 'sending' || stage === 'added')) return;
  // Unlike fetch, this reports progress.
  const request = new XMLHttpRequest();
  change(upload, { stage: 'sending', note: t('uploading…'), share: null, request });
  const fail = async () => {
    await findNode();
    change(upload, { stage: 'failed', note: t('The connection was lost.') });
  };
  const route = upload.isQueued ? 'songs' : 'library/uploads/add';
  const url = await urlOf(postFile(route, upload.file, { name: upload.file.name })).catch(fail);
  if (!url || !state.uploads.includes(upload)) return;
  // Progress events would make a visitor's request need a preflight.
  if (!isVisiting()) {
    request.upload.onprogress = ({ loaded, total }) =>
      change(
        upload,
        loaded < total
          ? { share: loaded / total, note: `${Math.floor((loaded / total) * 100)} %` }
          : { share: null, note: t('uploaded; processing…') },
      );
  }
  request.onprogress = () => readResponse(upload, request.responseText.replace(/[^\n]*$/, ''));
  request.onload = () => readResponse(upload, request.responseText, request.status);
  request.onerror = fail;
  request.open('POST', url);
  request.send(new Blob([upload.file]));
}

/**
 * For a queued song, the response has one line about the song, and later one about its copies.
 * @param {Upload} upload
 * @param {string} text
 * @param {number} [status] Given once the response is complete.
 */
function readResponse(upload, text, status) {
  const { id, title, duration_ms, safe_on: others, warning, damage, error, plain, code } = merged(text);
  const isStored = !upload.isQueued && status === 200;
  upload.song = id;
  // An error that follows the song's id means that the song has left the queue.
  const kind = code ?? (id && 'song_not_queued');
  if (error || (status && !id))
    return change(upload, { stage: 'failed', note: refusalText(kind, plain ?? error ?? `The upload was rejected (HTTP ${status}).`) });
  if (damage && status) {
    const note = t('This file is damaged. Only {length} of it can be played.', { length: duration(damage.duration_ms ?? 0) });
    return change(upload, { stage: 'damaged', title, note: damage.duration_ms ? note : refusalText('upload_refused', damage.text) });
  }
  if (isStored) return change(upload, { stage: 'done', note: 'in the library' });
  if (!id || !upload.isQueued) return;
  // Until the song has been decoded, its length is only what the file states.
  const length = status ? duration_ms : null;
  const copies = others === 1 ? 'copied to one other computer' : `copied to ${others} other computers`;
  const safety = others === undefined ? 'copying to other computers…' : others ? copies : 'not copied to another computer yet';
  change(upload, {
    stage: status ? 'done' : 'added',
    title,
    note: isGuest() ? t('in the queue') : `${length ? `${duration(length)}, ` : ''}in the queue; ${safety}${warning ? `; ${warning}` : ''}`,
  });
}

/**
 * @typedef {ResponseOf<'songs' | 'library/uploads/add'> | ErrorBody} Line
 * @typedef {{ [Field in KeyOfAny<Line>]?: Extract<Required<Line>, Record<Field, unknown>>[Field] }} MergedLines
 */

/**
 * @param {string} lines One JSON object on each.
 * @returns {MergedLines}
 */
function merged(lines) {
  try {
    return Object.assign(
      {},
      ...lines
        .split('\n')
        .filter(Boolean)
        .map(line => JSON.parse(line)),
    );
  } catch {
    return {};
  }
}

/**
 * The files of something that was dropped, without the pictures and texts in its folders.
 * @param {FileSystemEntry} entry
 * @returns {Promise<File[]>}
 */
async function filesOf(entry) {
  if (entry.isFile) return [await new Promise((found, failed) => /** @type {FileSystemFileEntry} */ (entry).file(found, failed))];
  const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
  const read = () => /** @type {Promise<FileSystemEntry[]>} */ (new Promise((found, failed) => reader.readEntries(found, failed)));
  const [entries, files] = [/** @type {FileSystemEntry[]} */ ([]), /** @type {File[]} */ ([])];
  for (let batch = await read(); batch.length; batch = await read()) entries.push(...batch);
  entries.sort((one, other) => one.name.localeCompare(other.name, undefined, { numeric: true }));
  for (const inner of entries) files.push(...(await filesOf(inner)));
  return files.filter(({ type }) => !/^(image|text)\/|pdf$/.test(type));
}
