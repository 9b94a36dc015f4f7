// Importing spreadsheets and calendars, and their previews. All of these throw, so that the form can show the error.

/** @import { CalendarImport, SheetImport } from './types.js' */

import { upload } from '../files.js';
import { postFile } from '../requests.js';
import { count } from '../text.js';
import { deviceZone } from './dates.js';
import { confirmChange } from './schedule.js';

/**
 * `days` and `announce` are for rows that have none. `replace` is the parameter that removes other rules, or empty.
 * @typedef {{ file: File, days: string, announce?: string, replace: string, ignoresUnknown: boolean }} Sheet
 */
/**
 * `type` is for titles without a choice, and `name` for the calendar. The node decides where they are empty.
 * @typedef {{ file: File, type: string, name: string, choices: Map<string, string> }} Calendar
 */

/** The choice for a title whose events are left out. */
export const IGNORE = 'ignore';

/**
 * @param {'schedule/import' | 'schedule/import/preview'} route
 * @param {Sheet} sheet
 * @returns {Promise<SheetImport>}
 */
function sendSheet(route, { file, replace, days, announce, ignoresUnknown }) {
  const replacing = { replace: replace === 'replace', replace_types: replace === 'replace_types' };
  return upload(postFile(route, file, { days, announce, ignore_unknown: ignoresUnknown, zone: deviceZone(), ...replacing }));
}

/**
 * @param {'schedule/holidays' | 'schedule/holidays/preview'} route
 * @param {Calendar} calendar
 * @returns {Promise<CalendarImport>}
 */
function sendCalendar(route, { file, type, name, choices }) {
  const map = [...choices].filter(([, choice]) => choice).map(([title, choice]) => `${title}=${choice}`);
  return upload(postFile(route, file, { type, calendar: name.trim(), file: file.name, zone: deviceZone(), map }));
}

/**
 * A preview lists the unknown columns instead of failing, so that the form can offer to ignore them.
 * @param {Sheet} sheet
 */
export const previewRules = sheet => sendSheet('schedule/import/preview', { ...sheet, ignoresUnknown: true });

/** @param {Calendar} calendar */
export const previewCalendar = calendar => sendCalendar('schedule/holidays/preview', calendar);

/** @param {Sheet} sheet */
export async function importRules(sheet) {
  const response = await sendSheet('schedule/import', sheet);
  const existing = response.rules.length - response.added;
  const parts = [
    `Added ${count(response.added, 'rule')}`,
    existing > 0 && `${existing} already there`,
    response.removed > 0 && `${response.removed} removed`,
  ];
  return confirmChange(parts.filter(Boolean).join(', '), response);
}

/** @param {Calendar} calendar */
export async function importCalendar(calendar) {
  const response = await sendCalendar('schedule/holidays', calendar);
  return confirmChange(`Added ${count(response.added, 'special day')}${response.removed ? `, ${response.removed} removed` : ''}`, response);
}
