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

test("only Chromium's timestamp is trusted to include the output's latency", ({ mock }) => {
  mock.method(performance, 'now', () => 5000);
  const getOutputTimestamp = () => ({ contextTime: 1.5, performanceTime: 4500 });
  const startMs = (/** @type {string} */ userAgent, /** @type {number | undefined} */ outputLatency) => {
    Object.assign(navigator, { userAgent });
    return new CardClock().read(partial({ state: 'running', currentTime: 2, outputLatency, baseLatency: 0.02, getOutputTimestamp }));
  };
  assert.equal(startMs('Chrome/108.0 Safari/537.36', 0.25), 3000);
  assert.equal(startMs('Firefox/121.0', 0.25), 3250);
  assert.equal(startMs('CriOS/108.0 Safari/604.1', undefined), 3040);
});
