// The view in the address, and what a page passes on there.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { handOver, takeHandOver } from '../model/hand-over.js';
import { followAddress, go } from '../model/route.js';
import { password, setPassword } from '../model/signing.js';
import { state, update } from '../model/store.js';
import { room, show, station } from './support/site.js';

test('any name survives the address', () => {
  go('library', 'artists', 'AC/DC #1, 100 % é');
  assert.deepEqual(state.route, ['library', 'artists', 'AC/DC #1, 100 % é']);
});

test('a broken address shows what is playing', () => {
  for (const url of ['/', '#other', '#/%E0%']) {
    location.replace(url);
    followAddress();
    assert.deepEqual(state.route, ['playing']);
  }
});

test('Back closes a sheet and keeps the view', () => {
  go('rooms');
  update({ sheet: () => null });
  history.replaceState({}, '', '#/library');
  followAddress();
  assert.equal(state.sheet, null);
  assert.equal(location.hash, '#/rooms');
});

test('the next page gets the password, the room and the view, and hides the password', () => {
  show({ stations: [station('a,b')], rooms: [room('Bar', { station: 'a,b' })] });
  setPassword('abcd');
  go('rooms');
  handOver('http://127.0.0.2:7777');
  setPassword('');
  assert.deepEqual(takeHandOver(), { wasListening: false, isFailover: true, unsent: 0 });
  assert.equal(password, 'abcd');
  assert.deepEqual(state.chosen, { station: 'a,b', room: 'bar' });
  assert.equal(location.href, 'http://127.0.0.2:7777/#/rooms');
});
