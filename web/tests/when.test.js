// The times of a rule, as a form and in words.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { byKindOfDay, formatWhen, parseWeekdays, parseWhen, specialDates, whenInWords } from '../model/timetable/when.js';

test('a range of weekdays may cross the weekend', () => {
  assert.deepEqual(parseWeekdays('sat-mon,wed'), ['mon', 'wed', 'sat', 'sun']);
  assert.equal(parseWeekdays('mon-tue-wed'), null);
});

test('a rule passes through the form unchanged', () => {
  for (const text of ['daily 08:00', 'exam mon,fri 08:00:30', '2027-03-01 22:00-02:00', '2027-03-01..2027-03-05 08:00-12:00 every 45m']) {
    const when = parseWhen(text);
    assert.equal(when && formatWhen(when), text);
  }
});

test('dates can be limited to normal days', () => {
  const text = 'normal 2027-12-01..2027-12-26 08:00-23:00';
  const when = parseWhen(text);
  assert.equal(when && formatWhen(when), text);
});

test('the special dates of a range follow the shortest assignment', () => {
  const special = [
    { days: 'mon', type: 'holiday' },
    { days: '2027-12-19..2027-12-21', type: 'normal' },
    { days: '2027-12-21', type: 'short' },
    { days: '2027-12-25..2028-01-02', type: 'holiday' },
  ];
  assert.deepEqual(specialDates({ from: '2027-12-12', to: '2027-12-25' }, special), ['2027-12-13', '2027-12-21', '2027-12-25']);
  assert.deepEqual(specialDates({ from: '2027-12-25', to: '' }, special), []);
});

test('an interval is given in minutes', () => {
  assert.equal(parseWhen('08:00-18:00 every 1h30m')?.every, '90');
});

test('a rule that the form cannot express is not parsed', () => {
  for (const text of ['', 'mon', '08:00-09:00 every 30s', 'exam 2027-03-01 08:00']) assert.equal(parseWhen(text), null, text);
});

test('the words name the kind of day', () => {
  assert.deepEqual(whenInWords('mon-fri 08:00-12:00 every 1h'), {
    start: '08:00',
    rest: 'every 1h until 12:00',
    days: 'Normal days, Mon–Fri',
  });
  assert.equal(whenInWords('holiday 08:00').days, 'Holidays');
  assert.equal(whenInWords('any daily 08:00').days, 'Every day, special days too');
});

test('rules are grouped by their kind of day', () => {
  const rules = ['2027-03-01 07:00', 'short daily 08:30', 'mon-fri 08:30', 'any daily 09:00', 'sat 10:00'].map(when => ({ when }));
  const groups = byKindOfDay(rules).map(({ heading, rules }) => `${heading}: ${rules.length}`);
  assert.deepEqual(groups, ['Normal days: 2', 'Normal and special days: 1', 'Short days: 1', 'Certain dates: 1']);
});
