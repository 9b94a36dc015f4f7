// The timetable's objects in the HTTP API, as far as the page uses them. Only the type check reads this file.

/**
 * @typedef {{ when: string, announce: string | null, play: string | null, volume: number | null, shuffle: boolean, rooms: string[],
 *   station: string | null, label: string, enabled: boolean }} RuleFields
 * @typedef {RuleFields & { id: string }} Rule
 * @typedef {{ at: string, rule: string, edge: 'start' | 'end' }} Occurrence
 * @typedef {{ date: string, type: string, label: string | null, silent: boolean, events: Occurrence[], more: number }} Day
 * @typedef {{ days: string, type: string, label: string | null }} SpecialDay
 * @typedef {{ name: string, built_in: boolean, duration_ms?: number | null }} Sound
 * @typedef {{ trusted: boolean, source: 'ntp' | 'staff' | 'battery' | 'untrusted', now: string, unix_ms: number }} Clock
 * @typedef {{ zone: string | null, clock: Clock, today: string | null, rules: Rule[], days: Day[], next: Occurrence | null,
 *   special_days: SpecialDay[], silent_days: string[], day_types: string[], sounds: Sound[], warnings: string[],
 *   alarm_warnings: string[] }} ScheduleJson
 * @typedef {ScheduleJson & { aheadMs: number, byId: Map<string, Rule> }} Schedule `aheadMs` is the site's time minus this device's.
 *
 * @typedef {{ name: string, outcome: 'rang' | 'muted' | 'missed' | 'unknown', reason: string | null }} Outcome
 * @typedef {{ at: string, rule: string, sound: string, label: string, rooms: Outcome[] }} Bell
 */

export {};
