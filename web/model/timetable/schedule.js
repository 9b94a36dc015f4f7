// Reading and changing the timetable.
//
// The commands of forms throw, so that the form can show the error beside what was typed. The others show it as a message.

/** @import { ApiRequest, CommandRoute, ParametersOf } from '../request-types.js' */
/** @import { Rule, RuleFields, Schedule, SpecialDay } from './types.js' */

import { command } from '../commands.js';
import { download, upload } from '../files.js';
import { call, fetchOnce, Refusal } from '../node.js';
import { get, post, postFile, withId } from '../requests.js';
import { notify } from '../store.js';
import { dayName, deviceZone } from './dates.js';
import { merge, mergeRule } from './edits.js';
import { daysInWords } from './when.js';
import { wordsFor } from './words.js';

/** @typedef {Exclude<Extract<CommandRoute, `schedule/${string}`>, 'schedule/time' | 'schedule/try'>} EditRoute */

/** The music of a rule that plays the whole library: its top folder. */
export const ALL_SONGS = '/';

/**
 * The warnings that edits have brought up. Most are the same for every edit, so each is shown once. Trials and imports show all of theirs.
 * @type {Set<string>}
 */
const shownWarnings = new Set();

/**
 * @param {ParametersOf<'schedule'>} range
 * @returns {Promise<Schedule>}
 */
export async function readSchedule(range = {}) {
  const json = await call(get('schedule', range));
  const byId = new Map(json.rules.map(rule => [rule.id, rule]));
  return { ...json, aheadMs: json.clock.unix_ms - Date.now(), byId, words: wordsFor(json.rules) };
}

/** @param {Schedule} schedule */
export const siteNow = schedule => Date.now() + schedule.aheadMs;

/**
 * The day types to offer. The built-in exam day is only for schools, and for sites that already use it.
 * @param {Schedule} schedule
 */
export function dayTypesOf({ day_types, special_days, rules, words }) {
  const hasExams = words.hasBells || special_days.some(day => day.type === 'exam') || rules.some(rule => rule.when.startsWith('exam '));
  return day_types.filter(type => type !== 'exam' || hasExams);
}

/**
 * Confirms a change, with the node's warnings.
 * @param {string} message
 * @param {{ warnings?: string[] }} response
 * @param {() => unknown} [undo]
 */
export function confirmChange(message, { warnings = [] }, undo) {
  const sentences = [message, ...warnings.map(warning => warning.charAt(0).toUpperCase() + warning.slice(1).replace(/\.$/, ''))];
  notify(warnings.length ? `${sentences.join('. ')}.` : message, undo && { label: 'Undo', run: undo });
  return true;
}

/** @param {{ warnings?: string[] }} response */
const withNewWarnings = ({ warnings = [] }) => ({
  warnings: warnings.filter(warning => !shownWarnings.has(warning) && shownWarnings.add(warning)),
});

/**
 * Sends the command of a button. Resolves to whether it succeeded.
 * @param {ApiRequest<EditRoute>} request
 * @param {string} message
 * @param {() => unknown} [undo]
 */
async function press(request, message, undo) {
  const response = await command(request, { lane: 'timetable' });
  return response !== null && confirmChange(message, withNewWarnings(response), undo);
}

/**
 * Sends the command of a form.
 * @param {ApiRequest<EditRoute>} request
 */
const submit = request => call(withId(request));

/**
 * What a rule plays or sets.
 * @param {Rule} rule
 */
const actionOf = ({ announce, play, volume }) => announce ?? (play === ALL_SONGS ? 'All songs' : play) ?? `Volume ${volume} %`;

/** @param {Rule} rule */
export const nameOf = rule => rule.label || actionOf(rule);

/**
 * @param {Rule} rule
 * @returns {RuleFields}
 */
export const fieldsOf = ({ when, announce, play, play_kind, volume, shuffle, rooms, station, label, enabled }) => ({
  when,
  announce,
  play,
  play_kind,
  volume,
  shuffle,
  rooms,
  station,
  label,
  enabled,
});

/** @param {RuleFields} fields */
export async function addRule(fields) {
  const response = await submit(post('schedule/add', { ...fields, zone: deviceZone() }));
  return confirmChange(response.added ? 'Added the rule' : 'The timetable already has this rule', withNewWarnings(response));
}

/**
 * Changes only the fields that were edited.
 * @param {string} id
 * @param {RuleFields} opened What the form would have saved when it was opened.
 * @param {RuleFields} edited
 */
export async function changeRule(id, opened, edited) {
  const current = (await readSchedule({ days: 1 })).byId.get(id);
  if (!current) throw new Error('Somebody has removed this rule in the meantime.');
  const fields = mergeRule(opened, edited, fieldsOf(current));
  return confirmChange('Saved the rule', withNewWarnings(await submit(post('schedule/change', { ...fields, rule: id }))));
}

/** @param {Rule} rule */
export const removeRule = rule =>
  press(post('schedule/remove', { rules: [rule.id] }), `Removed “${nameOf(rule)}”`, () =>
    press(post('schedule/add', fieldsOf(rule)), `Put back “${nameOf(rule)}”`),
  );

/** @param {Rule} rule */
export const toggleRule = rule =>
  press(
    post(rule.enabled ? 'schedule/disable' : 'schedule/enable', { rules: [rule.id] }),
    `${rule.enabled ? 'Disabled' : 'Enabled'} “${nameOf(rule)}”`,
  );

/** @param {Rule} rule */
export async function tryRule(rule) {
  const response = await command(post('schedule/try', { rule: rule.id }), { lane: 'timetable' });
  return response !== null && confirmChange(`Trying “${nameOf(rule)}”`, 'warnings' in response ? response : {});
}

/**
 * @param {Schedule} schedule
 * @param {string} date
 * @param {boolean} on
 * @returns {Promise<boolean>}
 */
export function silence(schedule, date, on) {
  const { none, one } = schedule.words;
  const message = on ? `${none} on ${dayName(date)}` : `The ${one}s are back on for ${dayName(date)}`;
  return press(post('schedule/silence', { date, on }), message, on ? () => silence(schedule, date, false) : undefined);
}

/**
 * @param {string[]} days
 * @param {{ type: string, label: string }} edited
 * @param {SpecialDay} [replaced] As it was when the form was opened. Only the fields that were edited change.
 */
export async function saveDays(days, edited, replaced) {
  const { type, label } = replaced ? await mergeDay(replaced, edited) : edited;
  const response = await submit(post('schedule/day', { days, type, label }));
  if (replaced && !days.includes(replaced.days)) await submit(post('schedule/remove-day', { days: [replaced.days] }));
  // The form has already said that another type may have no rules. A holiday's warnings name the days that it takes or leaves.
  return confirmChange('Saved the special day', type === 'holiday' ? withNewWarnings(response) : {});
}

/**
 * @param {SpecialDay} opened
 * @param {{ type: string, label: string }} edited
 */
async function mergeDay(opened, edited) {
  const current = (await readSchedule({ days: 1 })).special_days.find(({ days }) => days === opened.days);
  if (!current) throw new Error('Somebody has moved or removed this special day in the meantime. Close the form, and check the list.');
  const [before, now] = [opened, current].map(({ type, label }) => ({ type, label: label ?? '' }));
  return merge([['type'], ['label']], before, edited, now);
}

/** @param {SpecialDay} special */
export const removeDays = ({ days, type, label }) =>
  press(post('schedule/remove-day', { days: [days] }), `Removed ${label || daysInWords(days)}`, () =>
    press(post('schedule/day', { days: [days], type, label: label ?? '' }), `Put back ${label || daysInWords(days)}`),
  );

/** @param {string} zone */
export const setZone = async zone => confirmChange(`The time zone is ${zone}`, await submit(post('schedule/zone', { zone })));

/** The time is read for each attempt, and never sent again later: it would be wrong by then. */
export async function setTime() {
  try {
    const response = await fetchOnce(post('schedule/time', { unix_ms: Date.now() }));
    confirmChange('The site now has this device’s time', await response.json());
  } catch (error) {
    notify(error instanceof Refusal ? error.message : 'The connection was lost. Try again.');
  }
}

/**
 * Resolves to the name that the sound got.
 * @param {File} file
 * @param {string} [replaced] The name of a sound.
 * @returns {Promise<string>}
 */
export const addSound = async (file, replaced) =>
  (await upload(postFile('schedule/sounds', file, replaced ? { name: replaced, replace: '' } : { name: file.name }))).name;

/** @param {string} name */
export const removeSound = name => press(post('schedule/remove-sound', { name }), `Removed “${name}”`);

export const exportRules = () => download(get('schedule/export'), 'timetable.csv');

/**
 * @param {string} sound
 * @param {number} volume
 */
export const startAlarm = async (sound, volume) =>
  confirmChange('Started the emergency alarm', await call(withId(post('alarm', { sound, volume }))));
