// The estimate of the station's clock.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { StationClock } from '../model/clocks.js';

test('the shortest round trip gives the offset', () => {
  const clock = new StationClock();
  clock.add(1001, 0, 2);
  clock.add(1190, 100, 200);
  assert.equal(clock.offsetMs, 1000);
});

test('readings from before a sleep are dropped', () => {
  const clock = new StationClock();
  clock.add(1001, 0, 2);
  clock.add(61150, 100, 200);
  assert.equal(clock.offsetMs, 61000);
});
