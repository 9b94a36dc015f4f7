// Reading and changing the timetable.
//
// The commands of forms throw, so that the form can show the error beside what was typed. The others show it as a message.

/** @import { ParametersOf } from '../request-types.js' */
/** @import { Rule, RuleFields, Schedule, SpecialDay } from './types.js' */

import { command } from '../commands.js';
import { confirmChange, press, sendEdit, submit } from '../edits.js';
import { download, upload } from '../files.js';
import { call, fetchOnce, Refusal } from '../node.js';
import { get, post, postFile, withId } from '../requests.js';
import { notify, update } from '../store.js';
import { warningsOf } from '../text.js';
import { dayName, deviceZone } from './dates.js';
import { daysInWords } from './when.js';
import { wordsFor } from './words.js';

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
  const schedule = { ...json, aheadMs: json.clock.unix_ms - Date.now(), byId, words: wordsFor(json.rules) };
  update({ schedule });
  return schedule;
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

/** @param {{ warnings: string[], change?: string | null }} response */
const withNewWarnings = response => ({
  change: response.change,
  warnings: warningsOf(response).filter(warning => !shownWarnings.has(warning) && shownWarnings.add(warning)),
});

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
export const fieldsOf = ({ when, announce, play, play_kind, volume, ramp, shuffle, rooms, station, label, enabled }) => ({
  when,
  announce,
  play,
  play_kind,
  volume,
  ramp,
  shuffle,
  rooms,
  station,
  label,
  enabled,
});

/** @param {RuleFields} fields */
export async function addRule(fields) {
  const response = await sendEdit(post('schedule/add', { ...fields, zone: deviceZone() }));
  return confirmChange(response.added ? 'Added the rule' : 'The timetable already has this rule', withNewWarnings(response));
}

/** @type {(id: string, fields: RuleFields, revision: number) => Promise<boolean>} */
export const changeRule = async (id, fields, revision) =>
  confirmChange('Saved the rule', withNewWarnings(await sendEdit(post('schedule/change', { ...fields, rule: id }), revision)));

/** @type {(rule: Rule, revision: number) => Promise<boolean>} */
export const removeRule = (rule, revision) => press(post('schedule/remove', { rules: [rule.id] }), `Removed “${nameOf(rule)}”`, revision);

/** @type {(rule: Rule, revision: number) => Promise<boolean>} */
export const toggleRule = (rule, revision) =>
  press(
    post(rule.enabled ? 'schedule/disable' : 'schedule/enable', { rules: [rule.id] }),
    `${rule.enabled ? 'Disabled' : 'Enabled'} “${nameOf(rule)}”`,
    revision,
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
  return press(post('schedule/silence', { date, on }), message);
}

/**
 * @param {{ days: string[], type: string, label: string, instead_of?: string }} day
 * @param {number} revision
 */
export async function saveDays(day, revision) {
  const response = await sendEdit(post('schedule/day', day), revision);
  // The form has already said that another type may have no rules. A holiday's warnings name the days that it takes or leaves.
  return confirmChange('Saved the special day', day.type === 'holiday' ? withNewWarnings(response) : { change: response.change });
}

/** @type {(special: SpecialDay, revision: number) => Promise<boolean>} */
export const removeDays = ({ id, days, label }, revision) =>
  press(post('schedule/remove-day', { days: id }), `Removed ${label || daysInWords(days)}`, revision);

/** @type {(zone: string, revision: number) => Promise<boolean>} */
export const setZone = (zone, revision) => submit(post('schedule/zone', { zone }), `The time zone is ${zone}`, revision);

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
 * The response has the name that the sound got.
 * @param {File} file
 * @param {{ name: string, revision: number }} [replaced]
 */
export const addSound = (file, replaced) =>
  upload(postFile('schedule/sounds', file, replaced ? { ...replaced, replace: '' } : { name: file.name }));

/** @type {(name: string, revision: number) => Promise<boolean>} */
export const removeSound = (name, revision) => press(post('schedule/remove-sound', { name }), `Removed “${name}”`, revision);

export const exportRules = () => download(get('schedule/export'), 'timetable.csv');

/**
 * @param {string} sound
 * @param {number} volume
 */
export const startAlarm = async (sound, volume) =>
  confirmChange('Started the emergency alarm', await call(withId(post('alarm', { sound, volume }))));
