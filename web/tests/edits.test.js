// What a form saves when somebody else has changed the same rule.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { mergeRule } from '../model/timetable/edits.js';

/** @import { RuleFields } from '../model/timetable/types.js' */

/** @type {RuleFields} */
const OPENED = {
  when: 'mon,tue 08:00-17:00',
  announce: null,
  play: 'Jazz',
  play_kind: 'folder',
  volume: null,
  shuffle: false,
  rooms: [],
  station: null,
  label: '',
  enabled: true,
};

/**
 * @param {Partial<RuleFields>} mine
 * @param {Partial<RuleFields>} theirs
 */
const saved = (mine, theirs) => mergeRule(OPENED, { ...OPENED, ...mine }, { ...OPENED, ...theirs });

test('fields that were not edited keep the other change', () => {
  const theirs = { when: 'sat 09:00', play: 'Soul', shuffle: true, station: 'bar', enabled: false };
  assert.deepEqual(saved({ label: 'Open' }, theirs), { ...OPENED, ...theirs, label: 'Open' });
});

test('days and times are separate fields', () => {
  for (const [mine, theirs, both] of [
    ['mon 08:00-17:00', 'mon,tue 09:00-17:00', 'mon 09:00-17:00'],
    ['mon,tue 08:00-18:00', 'short fri 07:00-17:00', 'short fri 07:00-18:00'],
    ['mon,tue 07:00-17:00', 'mon,tue 09:00-17:00', 'mon,tue 07:00-17:00'],
    ['sun 8am', 'fri 08:00-17:00', 'sun 8am'],
  ]) {
    assert.equal(saved({ when: mine }, { when: theirs }).when, both);
  }
});

test('music keeps its kind, and a rule never gets two actions', () => {
  assert.equal(saved({ play: 'Soul' }, { play_kind: 'genre' }).play_kind, 'folder');
  assert.equal(saved({ play: 'Soul' }, { play: null, volume: 30 }).volume, null);
});

test('two edits do not make a span over midnight', () => {
  const span = (/** @type {string} */ times) => ({ ...OPENED, when: `daily ${times}` });
  assert.throws(() => mergeRule(span('08:00-17:00'), span('13:00-17:00'), span('08:00-12:00')), /Somebody else/);
});
