// Opening hours.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { readHours } from '../model/hours.js';
import { fakeNode, partial, show } from './support/site.js';

/**
 * The hours of each station at `time`, if the Bar has one rule with these edges.
 * @param {string} time
 * @param {Record<string, string>} edges
 */
function hoursAt(time, edges, enabled = true) {
  const events = Object.entries(edges).map(([edge, at]) => ({ rule: 'a', edge, at: `2027-03-01T${at}:00Z` }));
  const clock = { unix_ms: Date.parse(`2027-03-01T${time}:00Z`) };
  show({ timetable: partial({ rules: 1 }) });
  fakeNode({ rules: [{ id: 'a', enabled, play: '/', station: 'Bar' }], days: [{ events }], clock });
  return readHours();
}

test('a station is open from the start until just before the end', async () => {
  for (const [time, hours] of Object.entries({ '07:59': 'closed', '08:00': 'open', '17:59': 'open', '18:00': 'closed' })) {
    const hoursOf = await hoursAt(time, { start: '08:00', end: '18:00' });
    assert.equal(hoursOf('bar'), hours, time);
  }
});

test('a span from yesterday and a start without an end are open', async () => {
  assert.equal((await hoursAt('01:00', { end: '02:00', start: '22:00' }))('Bar'), 'open');
  assert.equal((await hoursAt('09:00', { start: '08:00' }))('Bar'), 'open');
});

test('a station without an enabled rule has no hours', async () => {
  assert.equal((await hoursAt('09:00', { start: '08:00' }))(null), 'none');
  assert.equal((await hoursAt('09:00', { start: '08:00' }, false))('Bar'), 'none');
});
