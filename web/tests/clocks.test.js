// The estimate of the station's clock.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { CardClock, StationClock } from '../model/clocks.js';
import { partial } from './support/site.js';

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

test('sound is heard one output latency after it is rendered', ({ mock }) => {
  mock.method(performance, 'now', () => 5000);
  assert.equal(new CardClock().read(partial({ state: 'running', currentTime: 2, outputLatency: 0.25, baseLatency: 0.02 })), 3250);
  assert.equal(new CardClock().read(partial({ state: 'running', currentTime: 2 })), 3040);
});
