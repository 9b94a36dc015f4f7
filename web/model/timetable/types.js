// The page's names for the timetable's objects in the HTTP API, and what it adds to them. Only the type check reads this file.

/** @import * as Api from '../api.js' */
/** @import { Words } from './words.js' */

/**
 * @typedef {Api.Rule} Rule
 * @typedef {Omit<Rule, 'id'>} RuleFields
 * @typedef {Api.RuleEvent} Occurrence
 * @typedef {Api.Day} Day
 * @typedef {Api.SpecialDay} SpecialDay
 * @typedef {Api.Sound} Sound
 * @typedef {Api.Schedule} ScheduleJson
 * @typedef {ScheduleJson & { aheadMs: number, byId: Map<string, Rule>, words: Words }} Schedule
 *   `aheadMs` is the site's time minus this device's.
 *
 * @typedef {Api.SheetImport} SheetImport
 * @typedef {Api.CalendarImport} CalendarImport
 * @typedef {Api.CalendarTitle} CalendarTitle
 *
 * @typedef {Api.BellOutcome} Outcome
 * @typedef {Api.Bell} Bell
 */

export {};
