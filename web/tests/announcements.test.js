// Where an announcement goes.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { announce, chooseAnnouncing } from '../model/announcements.js';
import { fakeNode, room, show } from './support/site.js';

const memo = new File(['{}'], 'memo.m4a');

test('the chosen room stays chosen when it is renamed or goes offline', async () => {
  const requests = fakeNode({ rooms: ['Hall'], warnings: [] });
  chooseAnnouncing({ target: 'gym' });
  show({ rooms: [room('Bar'), room('Hall', { id: 'gym', online: false })] });
  await announce(memo);
  assert.deepEqual(requests, [['announce?room=Hall', {}]]);
});

test('an announcement for a room that has been removed goes nowhere else', async () => {
  const requests = fakeNode();
  chooseAnnouncing({ target: 'gym' });
  show({ rooms: [room('Bar')] });
  assert.match(await announce(memo), /has been removed/);
  assert.deepEqual(requests, []);
});
