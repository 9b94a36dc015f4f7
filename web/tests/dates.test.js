// Dates and times of the site, on a device in another zone.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { addDays, dateOf, fullDate, hasDeviceOffset, isDate, mondayOf, roughly, timeOf } from '../model/timetable/dates.js';

process.env.TZ = 'America/Los_Angeles';

test('a time stays in the zone of the site', () => {
  assert.equal(dateOf('2027-03-01T00:05:00+13:00'), '2027-03-01');
  assert.equal(timeOf('2027-03-01T00:05:00+13:00'), '00:05');
  assert.equal(timeOf('2027-03-01T00:05:30+13:00'), '00:05:30');
  assert.equal(fullDate('2027-03-01'), '1 Mar 2027');
});

test('days are added across years, leap days and clock changes', () => {
  assert.equal(addDays('2027-01-01', -1), '2026-12-31');
  assert.equal(addDays('2028-02-28', 1), '2028-02-29');
  assert.equal(addDays('2027-11-06', 2), '2027-11-08');
});

test('a week runs from Monday to Sunday', () => {
  assert.deepEqual(['2027-03-01', '2027-03-07', '2027-03-08'].map(mondayOf), ['2027-03-01', '2027-03-01', '2027-03-08']);
});

test('text that is no date is shown unchanged', () => {
  for (const text of ['', 'today', '2027-3-1', '2027-13-01']) {
    assert.equal(isDate(text), false);
    assert.equal(fullDate(text), text);
  }
});

test('a span takes the next unit at one and a half of it', () => {
  assert.deepEqual([1000, 89000, 90000, 36 * 3600000].map(roughly), ['1 second', '89 seconds', '2 minutes', '2 days']);
});

test('offsets are compared on the given date', () => {
  assert.equal(hasDeviceOffset('2027-01-15T08:00:00-08:00'), true);
  assert.equal(hasDeviceOffset('2027-07-15T08:00:00-08:00'), false);
});
