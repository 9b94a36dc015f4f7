// The levels of problems, and their places.

/** @import { Problem } from '../model/types.js' */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { isUrgent, tabOf } from '../model/problems.js';
import { partial, room, show } from './support/site.js';

/** @type {(code: Problem['code'], fields?: Partial<Problem>) => Problem} */
const problem = (code, fields) => partial({ code, room: null, station: null, ...fields });

test('without a level, only the problems of the library are notes', () => {
  assert.ok(isUrgent(problem('folder_unavailable', { level: 'urgent' })));
  assert.ok(!isUrgent(problem('room_offline', { level: 'note' })));
});

test('every note has a place', () => {
  const problems = [
    problem('files_left_out'),
    problem('rule_unheard'),
    problem('other'),
    problem('dropouts', { room: 'Bar' }),
    problem('room_offline', { room: 'Laptop' }),
  ];
  show({ problems, rooms: [room('Bar')] });
  assert.deepEqual(problems.map(tabOf), ['library', 'timetable', 'settings', null, 'rooms']);
});
