// Queue commands, and their display before the node confirms them.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { settle } from '../model/commands.js';
import { move, positionOf, remove, shownQueue, upcoming } from '../model/queue.js';
import { state, update } from '../model/store.js';
import { fakeNode, show, song } from './support/site.js';

const [playing, a, b] = [song('now', 'playing'), song('a'), song('b')];

test('a move shows at once, and is pending until the node reports it', async () => {
  show({}, [playing, a, b]);
  const requests = fakeNode();
  const answered = move(b, 0);
  assert.deepEqual(upcoming(shownQueue()), [b, a]);
  await answered;
  assert.deepEqual(requests, [['move', { song: 'b', before: 'a' }]]);
  assert.equal(state.pending.length, 1);
  update({ queue: { ...state.queue, songs: [playing, b, a] } });
  settle();
  assert.equal(state.pending.length, 0);
});

test('the last place of a wrapped loop is before the current song', async () => {
  show({}, [a, playing, b]);
  const requests = fakeNode();
  assert.deepEqual(upcoming(shownQueue()), [b, a]);
  await move(b, 1);
  assert.deepEqual(requests, [['move', { song: 'b', before: 'now' }]]);
});

test('a refused command is taken back, with the reason', async () => {
  show({}, [playing, a]);
  fakeNode({ error: 'no such song' }, 404);
  const answered = remove(a);
  assert.deepEqual(upcoming(shownQueue()), []);
  await answered;
  assert.deepEqual(upcoming(shownQueue()), [a]);
  assert.equal(state.toast?.text, 'No such song');
});

test('the position advances unless paused, up to the end of the song', context => {
  context.mock.method(performance, 'now', () => 5000);
  const queue = { ...state.queue, songs: [playing], position_ms: 1000, at: 3000 };
  assert.equal(positionOf(queue), 3000);
  assert.equal(positionOf({ ...queue, paused: true }), 1000);
  assert.equal(positionOf({ ...queue, position_ms: 59000 }), 60000);
});
