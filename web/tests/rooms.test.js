// Rooms, their stations and their volumes.

/** @import { Room, Speaker } from '../model/types.js' */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { lastingNote, roomOf, sendBack, volumeOfRoom, volumeOfStation } from '../model/rooms.js';
import { reportStart } from '../model/starting.js';
import { roomsLabel, shownStation } from '../model/stations.js';
import { choose, state } from '../model/store.js';
import { fakeNode, partial, room, show, song, station } from './support/site.js';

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

test('a room is found by any of its speakers, and by those that they have replaced', () => {
  /** @type {Speaker[]} */
  const speakers = ['left', 'right'].map(id => partial({ id, replaces: [`old ${id}`] }));
  show({ rooms: [room('Bar', { speakers })] });
  assert.deepEqual(
    ['right', 'old left', 'gone'].map(id => roomOf(id)?.name),
    ['Bar', 'Bar', undefined],
  );
});

test('only a room that is left on its own is said not to go back', async () => {
  show({ timetable: partial({ rules: 1 }), stations: [station('Open', { hours: partial({}) })] });
  const stays = 'Patio will not go back automatically.';
  /** @type {[Partial<Room>, string][]} */
  const cases = [
    [{ off: true }, stays],
    [{ station: 'Own' }, stays],
    [{ station: 'Own', temporary: true }, ''],
    [{ station: 'Jazz' }, ''],
    [{ station: 'Open' }, ''],
    [{ station: null }, ''],
  ];
  for (const [after, note] of cases) {
    fakeNode({ rooms: [room('Bar', { station: 'Jazz' }), room('Patio', after)] });
    assert.equal(await lastingNote([room('Patio')]), note, JSON.stringify(after));
  }
});

test('a room whose limit is 0 is not called muted', async () => {
  show({ rooms: [room('Bar', { volume_percent: 0, speakers: [partial({ max_volume_percent: 0 })] })] });
  fakeNode({ songs: [song('a', 'playing')] });
  await reportStart(station(null), '“a”')(() => true);
  assert.equal(state.toast?.text, '“a” has started, but no room plays it. The volume limit of Bar is 0 %.');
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
