// Adding to the queue and to playlists, and what the page says about it.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { addToPlaylist, enqueue, saveQueue } from '../model/library.js';
import { state, update } from '../model/store.js';
import { fakeNode, show, song } from './support/site.js';

test('music that is added behind a radio is said to wait, unless it is that radio', async () => {
  for (const [first, message] of [
    ['a', 'Added “A” to the queue. It waits until you skip the radio.'],
    ['radio', 'Added “A” to the queue'],
  ]) {
    show({}, [song('radio', 'playing')]);
    update({ queue: { ...state.queue, held_by: 'radio' } });
    fakeNode({ added: 1, skipped: 0, first });
    await enqueue({ songs: ['a'] }, 'A', 'end');
    assert.equal(state.toast?.text, message);
  }
});

test('saving the queue says what the node has left out', async () => {
  show({});
  fakeNode({ added: 2, skipped: 1 });
  await saveQueue('Mix');
  assert.equal(state.toast?.text, 'Saved the queue as “Mix”, without 1 item from outside the library, such as a radio');
});

test('songs are added to a playlist by its id', async () => {
  show({});
  const requests = fakeNode();
  await addToPlaylist({ id: 'id-1', name: 'Mix' }, { songs: ['a'] });
  assert.deepEqual(requests, [['playlists/add', { name: 'id-1', songs: ['a'], ask_first: true }]]);
});
