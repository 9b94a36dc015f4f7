// Formatting of times, numbers and lists.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { count, dotted, duration, isSameName, size, withNote } from '../model/text.js';

test('a duration is rounded down, and has hours only if it needs them', () => {
  assert.deepEqual([0, 59999, 3599000, 3605000].map(duration), ['0:00', '0:59', '59:59', '1:00:05']);
});

test('numbers get their noun or unit', () => {
  assert.equal(count(1, 'song'), '1 song');
  assert.equal(count(1200, 'song'), '1,200 songs');
  assert.deepEqual([1, 340e6, 1.24e9].map(size), ['1 MB', '340 MB', '1.2 GB']);
});

test('joined text has no spare separators', () => {
  assert.equal(dotted('a', '', false, 'b'), 'a · b');
  assert.equal(withNote('Done.', 'More.'), 'Done. More.');
  assert.equal(withNote('Done', ''), 'Done');
});

test('names ignore case, and null is the empty name', () => {
  assert.ok(isSameName('CAFÉ', 'café'));
  assert.ok(isSameName(null, ''));
  assert.ok(!isSameName(null, 'Main'));
});
