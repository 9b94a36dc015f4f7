// The lines of uploads, which follow what has become of their songs.

/** @import { Upload } from '../model/store.js' */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { deleteUpload } from '../model/settings/site.js';
import { state, update } from '../model/store.js';
import { listedUploads } from '../model/uploads.js';
import { fakeNode, partial, show, song } from './support/site.js';

/** @type {(song: string, fields?: Partial<Upload>) => Upload} */
const upload = (song, fields) => partial({ song, isQueued: true, stage: 'done', note: song, ...fields });

const notes = (isQueued = true) => listedUploads(isQueued).map(({ note }) => note);

test('the line of a song that has left the queue goes, unless it reports a problem', () => {
  show({}, [song('played', 'played'), song('playing', 'playing'), song('waiting')]);
  update({ uploads: [...['played', 'playing', 'waiting', 'removed'].map(id => upload(id)), upload('torn', { stage: 'damaged' })] });
  assert.deepEqual(notes(), ['playing', 'waiting', 'torn']);
});

test('a song beyond the listed part of the queue keeps its line', () => {
  show({}, [song('now', 'playing')]);
  update({ queue: { ...state.queue, total: 40 }, uploads: [upload('last')] });
  assert.deepEqual(notes(), ['last']);
});

test('an upload says that it waits for as long as a radio plays', () => {
  show({}, [song('radio', 'playing'), song('new')]);
  update({ role: 'staff', queue: { ...state.queue, held_by: 'radio' }, uploads: [upload('new', { note: 'in the queue' })] });
  assert.deepEqual(notes(), ['in the queue; it waits until you skip the radio']);
  show({}, [song('new', 'playing')]);
  assert.deepEqual(notes(), ['in the queue']);
});

test('deleting a song removes the line of its upload', async () => {
  show({});
  fakeNode();
  update({ uploads: ['kept', 'deleted'].map(id => upload(id, { isQueued: false })) });
  await deleteUpload(partial({ id: 'deleted', title: 'Waltz' }));
  assert.deepEqual(notes(false), ['kept']);
});
