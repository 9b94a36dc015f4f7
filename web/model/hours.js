// Opening hours: which stations have them, and whether they are running now.

/** @import { ScheduleJson } from './timetable/types.js' */

import { call } from './node.js';
import { get } from './requests.js';
import { state } from './store.js';
import { isSameName } from './text.js';

/**
 * A station that has no rule for its music is neither open nor closed.
 * @typedef {'open' | 'closed' | 'none'} Hours
 */

/**
 * Resolves to a function that gives the hours of a station.
 * @returns {Promise<(station: string | null) => Hours>}
 */
export async function readHours() {
  // A span that is running ends today or tomorrow.
  const schedule = state.site.timetable?.rules ? await call(get('schedule', { days: 2 })).catch(() => null) : null;
  return station => (schedule ? hoursOf(schedule, station) : 'none');
}

/**
 * @param {ScheduleJson} schedule
 * @param {string | null} station
 * @returns {Hours}
 */
function hoursOf({ rules, days, clock }, station) {
  const ids = rules.filter(rule => rule.enabled && rule.play !== null && isSameName(rule.station, station)).map(rule => rule.id);
  if (!ids.length) return 'none';
  const events = days.flatMap(day => day.events).filter(event => ids.includes(event.rule));
  const coming = events.filter(event => Date.parse(event.at) > clock.unix_ms);
  const isInSpan = ids.some(id => coming.find(event => event.rule === id)?.edge === 'end');
  // A rule with a single time has no end.
  const hasStarted = events[events.length - coming.length - 1]?.edge === 'start';
  return isInSpan || hasStarted ? 'open' : 'closed';
}
