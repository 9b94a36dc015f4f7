// Rooms, their stations and their volumes.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { sendBack, volumeOfRoom, volumeOfStation } from '../model/rooms.js';
import { roomsLabel, shownStation } from '../model/stations.js';
import { choose, state } from '../model/store.js';
import { fakeNode, room, show, station } from './support/site.js';

test('more than three rooms are counted', () => {
  const rooms = ['A', 'B', 'C', 'D'].map(name => room(name));
  assert.equal(roomsLabel(rooms.slice(1)), 'B + C + D');
  assert.equal(roomsLabel(rooms), 'A + B + 2 more');
});

test('the page follows the chosen room to another station', () => {
  show({ stations: [station(null), station('Jazz')], rooms: [room('Bar', { station: 'jazz' })] });
  assert.equal(shownStation()?.name, null);
  choose({ station: '', room: 'bar' });
  assert.equal(shownStation()?.name, 'Jazz');
});

test('a room that was off is switched off again', async () => {
  const requests = fakeNode();
  await sendBack(room('Bar', { off: true }));
  assert.deepEqual(requests, [['site/tune', { room: 'bar', off: true, temporary: false }]]);
});

test('a slider sends only its last waiting value', async () => {
  const requests = fakeNode();
  await Promise.all([10, 20, 30].map(volumeOfRoom(room('Bar')).setPercent));
  assert.deepEqual(requests, [['site/volume', { room: 'bar', percent: 30 }]]);
});

test('a station is as loud as its loudest room that is online', () => {
  show({ rooms: [room('A'), room('B', { volume_percent: 70 }), room('C', { volume_percent: 90, online: false })] });
  assert.equal(volumeOfStation(state.site, station(null))?.percent, 70);
  assert.equal(volumeOfStation(state.site, station('Jazz')), null);
});
