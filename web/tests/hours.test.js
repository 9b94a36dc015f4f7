// Opening hours, and the way back to their music.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { hoursFor, wayBack } from '../model/hours.js';
import { enqueue } from '../model/library.js';
import { fakeNode, room, show, station } from './support/site.js';

const OPEN = { rule: 'a1', music: 'Morning', playing: true, until: '2027-03-01T17:00:00+01:00' };
const CLOSED = { rule: null, music: null, playing: false, until: null };
const AWAY = room('Terrace', { station: 'Party', temporary: true, home: '-' });

test('a station is open, closed or without hours', () => {
  show({ stations: [station(null, { hours: OPEN }), station('Bar', { hours: CLOSED }), station('Party', { hours: null })] });
  assert.deepEqual(
    [null, 'bar', 'Party', 'New'].map(name => hoursFor(name)),
    ['open', 'closed', 'none', 'none'],
  );
});

test('rooms bring their hours along, unless they were off or move for good', () => {
  show({ stations: [station(null, { hours: OPEN })], rooms: [AWAY] });
  assert.equal(hoursFor('Party'), 'open');
  assert.equal(hoursFor('Party', [AWAY], true), 'none');
  assert.equal(hoursFor('New', [AWAY]), 'open');
  assert.equal(hoursFor('New', [room('Bar')]), 'open');
  assert.equal(hoursFor('New', [room('Bar')], true), 'none');
  assert.equal(hoursFor('New', [room('Bar', { off: true })]), 'none');
});

test('only a node that reports open hours is asked for an interlude', async () => {
  const requests = fakeNode();
  for (const hours of [OPEN, CLOSED, undefined]) {
    show({ stations: [station(null, { hours })] });
    await enqueue({ album: 'a' }, 'A', 'end');
  }
  assert.deepEqual(
    requests.map(([, body]) => 'interlude' in body),
    [true, false, false],
  );
});

test('the way back starts the rule, or sends the rooms home', async () => {
  const requests = fakeNode();
  show({ stations: [station(null, { hours: OPEN })], rooms: [AWAY] });
  assert.equal(wayBack(null, false), null);
  assert.equal(wayBack('Party', false)?.label, 'Back to Morning');
  await wayBack(null, true)?.run();
  await wayBack('Party', false)?.run();
  assert.deepEqual(requests, [
    ['schedule/try', { rule: 'a1', keep_wishes: true }],
    ['site/tune', { room: 'terrace', station: '', temporary_station: false, temporary: false }],
  ]);
  show({ stations: [station(null, { hours: CLOSED })], rooms: [AWAY] });
  assert.equal(wayBack('Party', false)?.label, 'Move Terrace back');
});
