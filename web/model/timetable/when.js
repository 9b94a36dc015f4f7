// The `when` of a rule, as the fields of a form and in words.
//
// The node parses and checks it. This module reads only what the node writes, and gives up on anything that the form cannot express.

import { addDays, fullDate, isDate } from './dates.js';

/**
 * `from`, `to` and `isNormalOnly` count if `hasDates`, and otherwise `type` and `weekdays`. `every` is in minutes. Unused times are empty.
 * @typedef {{ hasDates: boolean, type: string, weekdays: string[], from: string, to: string, isNormalOnly: boolean,
 *   start: string, end: string, every: string }} When
 */

export const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
/** The day type of rules that run on every kind of day. */
export const ANY = 'any';
const NORMAL = 'normal';
/** How many dates of a range are searched for special days. */
const MAX_SEARCHED_DATES = 366;

const TIME = String.raw`\d\d:\d\d(?::\d\d)?`;
const WHEN = new RegExp(`^(?:(.+) )?(${TIME})(?:-(${TIME})(?: every (.+))?)?$`);

/** @param {string} text */
export const capital = text => text.charAt(0).toUpperCase() + text.slice(1);

/** @param {string} type */
export const typeName = type => (type === 'holiday' ? 'Holiday' : `${capital(type)} day`);

/**
 * The days of `mon-wed,fri`, or null if it is something else.
 * @param {string} text
 */
export function parseWeekdays(text) {
  if (text === 'daily') return WEEKDAYS;
  const ranges = text.split(',').map(part => part.split('-').map(name => WEEKDAYS.indexOf(name)));
  if (ranges.some(range => range.length > 2 || range.includes(-1))) return null;
  return WEEKDAYS.filter((_, day) => ranges.some(([first, last = first]) => (day - first + 7) % 7 <= (last - first + 7) % 7));
}

/**
 * The first and the last date of `2027-03-01..2027-03-05`, or null if it is something else. A single date has no last one.
 * @param {string} text
 */
export function parseDates(text) {
  const [, from, to = ''] = text.match(/^(\d{4}-\d\d-\d\d)(?:\.\.(\d{4}-\d\d-\d\d))?$/) ?? [];
  return from ? { from, to } : null;
}

/** @param {{ from: string, to: string }} dates */
export const formatDates = ({ from, to }) => (to && to !== from ? `${from}..${to}` : from);

/** @param {string} text */
export function splitWhen(text) {
  const [, prefix = '', start, end = '', interval = ''] = text.match(WHEN) ?? [];
  const words = prefix.split(' ').filter(Boolean);
  const last = words[words.length - 1] ?? '';
  const days = parseWeekdays(last) || parseDates(last) ? words.pop() : undefined;
  return { type: words.join(' '), days, start, end, interval };
}

/**
 * @param {string} text
 * @returns {When | null}
 */
export function parseWhen(text) {
  const { type, days = 'daily', start, end, interval } = splitWhen(text);
  const dates = parseDates(days);
  const [isInMinutes, hours = 0, minutes = 0] = interval.match(/^(?:(\d+)h)?(?:(\d+)m)?$/) ?? [];
  const isNormalOnly = Boolean(dates) && type === NORMAL;
  if (!start || type.includes(' ') || (dates && type && !isNormalOnly) || isInMinutes === undefined) return null;
  const every = String(Number(hours) * 60 + Number(minutes) || '');
  const weekdays = parseWeekdays(days) ?? WEEKDAYS;
  return { hasDates: Boolean(dates), type: dates ? '' : type, weekdays, from: '', to: '', ...dates, isNormalOnly, start, end, every };
}

/** @param {When} when */
export function formatWhen(when) {
  const { hasDates, type, weekdays, start, end, every } = when;
  const dates = [when.isNormalOnly && NORMAL, formatDates(when)];
  const days = hasDates ? dates : [type, weekdays.length === WEEKDAYS.length ? 'daily' : weekdays.join()];
  return [...days, end ? `${start}-${end}` : start, every && `every ${every}m`].filter(Boolean).join(' ');
}

/**
 * The dates of a range that are not normal days. The shortest range that covers a date decides its type, and any range beats a weekday.
 * @param {{ from: string, to: string }} range
 * @param {{ days: string, type: string }[]} specialDays
 */
export function specialDates({ from, to }, specialDays) {
  if (!isDate(from) || !isDate(to) || to <= from) return [];
  const assignments = specialDays.map(({ days, type }) => {
    const range = parseDates(days);
    const [first, last] = range ? [range.from, range.to || range.from] : [from, to];
    const length = range ? Date.parse(last) - Date.parse(first) : Number.MAX_SAFE_INTEGER;
    return { type, first, last, length, weekdays: parseWeekdays(days) ?? WEEKDAYS };
  });
  assignments.sort((one, other) => one.length - other.length);
  const isSpecial = (/** @type {string} */ date) => {
    const weekday = WEEKDAYS[(new Date(date).getUTCDay() + 6) % 7];
    const deciding = assignments.find(({ first, last, weekdays }) => first <= date && date <= last && weekdays.includes(weekday));
    return deciding !== undefined && deciding.type !== NORMAL;
  };
  return Array.from({ length: MAX_SEARCHED_DATES }, (_, day) => addDays(from, day)).filter(date => date <= to && isSpecial(date));
}

/**
 * "Mon–Fri", "Every day" or "1 Mar 2027 – 5 Mar 2027".
 * @param {string} days
 */
export function daysInWords(days) {
  if (parseDates(days)) return days.split('..').map(fullDate).join(' – ');
  return days === 'daily'
    ? 'Every day'
    : days
        .replace(/[a-z]+/g, capital)
        .replaceAll('-', '–')
        .replaceAll(',', ', ');
}

/**
 * The time at which a rule starts, its other times, and its days.
 * @param {string} text
 */
export function whenInWords(text) {
  const { type, days = 'daily', start, end, interval } = splitWhen(text);
  if (!start) return { start: '', rest: '', days: text };
  const kind = type === ANY ? 'special days too' : type ? `${typeName(type)}s` : !parseDates(days) && 'Normal days';
  const parts = type === ANY ? [daysInWords(days), kind] : [kind, (!kind || days !== 'daily') && daysInWords(days)];
  return { start, rest: end && `${interval && `every ${interval} `}until ${end}`, days: parts.filter(Boolean).join(', ') };
}

/**
 * Sorts rules under headings for their kinds of day: normal days first, and dates last.
 * @template {{ when: string }} T
 * @param {T[]} rules
 */
export function byKindOfDay(rules) {
  const [normal, any, dated] = ['Normal days', 'Normal and special days', 'Certain dates'];
  const headings = rules.map(({ when }) => {
    const { type, days = '' } = splitWhen(when);
    if (type) return type === ANY ? any : `${typeName(type)}s`;
    return parseDates(days) ? dated : normal;
  });
  const order = new Set([normal, any, ...headings.filter(heading => heading !== dated).sort(), dated]);
  const groups = [...order].map(heading => ({ heading, rules: rules.filter((_, at) => headings[at] === heading) }));
  return groups.filter(group => group.rules.length);
}
