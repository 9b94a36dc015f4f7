// Importing spreadsheets and calendars, and their previews. All of these throw, so that the form can show the error.

/** @import { CalendarImport, SheetImport } from './types.js' */

import { confirmChange } from '../edits.js';
import { upload } from '../files.js';
import { sendAsking } from '../questions.js';
import { postFile } from '../requests.js';
import { count } from '../text.js';
import { deviceZone } from './dates.js';

/**
 * `days` and `announce` are for rows that have none. `replace` is the parameter that removes other rules, or empty.
 * @typedef {{ file: File, days: string, announce?: string, replace: string, ignoresUnknown: boolean }} Sheet
 */
/**
 * `type` is for titles without a choice, and `name` for the calendar. `ends` and `lastDay` settle the ends of events.
 * The node decides where they are empty.
 * @typedef {{ file: File, type: string, name: string, ends: string, lastDay: string, choices: Map<string, string> }} Calendar
 */

/** The choice for a title whose events are left out. */
export const IGNORE = 'ignore';

/**
 * @param {'schedule/import' | 'schedule/import/preview'} route
 * @param {Sheet} sheet
 * @param {number} [revision]
 * @returns {Promise<SheetImport>}
 */
function sendSheet(route, { file, replace, days, announce, ignoresUnknown }, revision) {
  const replacing = { replace: replace === 'replace', replace_types: replace === 'replace_types' };
  const query = { days, announce, ignore_unknown: ignoresUnknown, zone: deviceZone(), ...replacing, revision, ask_first: true };
  return sendAsking(postFile(route, file, query), upload);
}

/**
 * @param {'schedule/holidays' | 'schedule/holidays/preview'} route
 * @param {Calendar} calendar
 * @param {number} [revision]
 * @returns {Promise<CalendarImport>}
 */
function sendCalendar(route, { file, type, name, ends, lastDay, choices }, revision) {
  const map = [...choices].filter(([, choice]) => choice).map(([title, choice]) => `${title}=${choice}`);
  const answers = { type, map, ends, last_day: lastDay };
  const query = { ...answers, calendar: name.trim(), file: file.name, zone: deviceZone(), revision, ask_first: true };
  return sendAsking(postFile(route, file, query), upload);
}

/**
 * A preview lists the unknown columns instead of failing, so that the form can offer to ignore them.
 * @param {Sheet} sheet
 */
export const previewRules = sheet => sendSheet('schedule/import/preview', { ...sheet, ignoresUnknown: true });

/** @param {Calendar} calendar */
export const previewCalendar = calendar => sendCalendar('schedule/holidays/preview', calendar);

/**
 * @param {Sheet} sheet
 * @param {number} revision
 */
export async function importRules(sheet, revision) {
  const response = await sendSheet('schedule/import', sheet, revision);
  const existing = response.rules.length - response.added;
  const parts = [
    `Added ${count(response.added, 'rule')}`,
    existing > 0 && `${existing} already there`,
    response.removed > 0 && `${response.removed} removed`,
  ];
  return confirmChange(parts.filter(Boolean).join(', '), response);
}

/**
 * @param {Calendar} calendar
 * @param {number} revision
 */
export async function importCalendar(calendar, revision) {
  const response = await sendCalendar('schedule/holidays', calendar, revision);
  return confirmChange(`Added ${count(response.added, 'special day')}${response.removed ? `, ${response.removed} removed` : ''}`, response);
}
