// Where an announcement goes.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { announce, chooseAnnouncing } from '../model/announcements.js';
import { handOver, takeHandOver } from '../model/hand-over.js';
import { state } from '../model/store.js';
import { fakeNode, partial, room, show } from './support/site.js';

const memo = new File(['{}'], 'memo.m4a');

test('the chosen room stays chosen when it is renamed, goes offline or gets another computer', async () => {
  const requests = fakeNode({ rooms: ['Hall'], warnings: [] });
  chooseAnnouncing({ target: 'gym' });
  show({ rooms: [room('Bar'), room('Hall', { online: false, speakers: [partial({ id: 'hall', replaces: ['gym'] })] })] });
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

test('the choice moves with the page to another computer', () => {
  chooseAnnouncing({ target: 'gym', hasChime: true });
  handOver('http://127.0.0.2:7777');
  chooseAnnouncing({ target: '', hasChime: false });
  takeHandOver();
  assert.deepEqual(state.announcing, { target: 'gym', hasChime: true });
});
