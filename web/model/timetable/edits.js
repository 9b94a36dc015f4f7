// Three-way merges for forms. The API replaces a whole rule, so a form applies its edits to the rule as it is at the moment of saving.

/** @import { RuleFields } from './types.js' */

import { splitWhen } from './when.js';

/**
 * The fields of a rule, apart from its days and times. Those of a group exclude or qualify each other, and change together.
 * @type {(keyof RuleFields)[][]}
 */
const RULE_GROUPS = [['announce', 'play', 'play_kind', 'volume'], ['shuffle'], ['rooms', 'station'], ['label']];

/**
 * `current`, with the groups of fields in which `edited` differs from `opened`.
 * @template T
 * @param {(keyof T)[][]} groups
 * @param {T} opened
 * @param {T} edited
 * @param {T} current
 * @returns {T}
 */
export function merge(groups, opened, edited, current) {
  const changed = groups.filter(group => group.some(key => JSON.stringify(opened[key]) !== JSON.stringify(edited[key])));
  return { ...current, ...Object.fromEntries(changed.flat().map(key => [key, edited[key]])) };
}

/**
 * @param {RuleFields} opened
 * @param {RuleFields} edited
 * @param {RuleFields} current
 * @returns {RuleFields}
 */
export const mergeRule = (opened, edited, current) => ({
  ...merge(RULE_GROUPS, opened, edited, current),
  when: mergeWhen(opened.when, edited.when, current.when),
});

/**
 * @param {string} opened
 * @param {string} edited
 * @param {string} current
 */
function mergeWhen(opened, edited, current) {
  if (edited === opened) return current;
  const [before, after, now] = [opened, edited, current].map(splitWhen);
  // Only the node understands every way to type a time.
  if (!after.start) return edited;
  const { type, days, start, end, interval } = merge([['type'], ['days'], ['start'], ['end'], ['interval']], before, after, now);
  // One phone's start and another's end must not make a span over midnight that neither has chosen.
  const isOvernight = (/** @type {{ start: string, end: string }} */ span) => Boolean(span.end) && span.end <= span.start;
  if (isOvernight({ start, end }) && !isOvernight(after) && !isOvernight(now))
    throw new Error('Somebody else has just changed the times of this rule. Close this form, and open it again.');
  return [type, days, end ? `${start}-${end}` : start, interval && `every ${interval}`].filter(Boolean).join(' ');
}
