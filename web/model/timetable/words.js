// The timetable's vocabulary. A school rings bells; everybody else plays announcements.

/** @import { Rule } from './types.js' */

const SCHOOL = {
  hasBells: true,
  one: 'bell',
  none: 'No bells',
  played: 'Rang in',
  playNow: 'Ring it now',
  playAgain: 'Ring the bells after all',
  sound: 'bell',
  ruleExample: 'Period 1',
  dayExample: 'Spring break',
};
/** @type {typeof SCHOOL} */
const NEUTRAL = {
  hasBells: false,
  one: 'announcement',
  none: 'No announcements',
  played: 'Played in',
  playNow: 'Play it now',
  playAgain: 'Play the announcements after all',
  sound: 'chime',
  ruleExample: 'Last orders',
  dayExample: 'Closed',
};

/** @typedef {typeof SCHOOL} Words */

/**
 * A site has bells if a rule plays the built-in bell, or a sound with a name such as `school-bell.mp3` or `gong.wav`.
 * @param {Rule[]} rules
 */
export const wordsFor = rules => (rules.some(rule => /(bell|gong)s?(?![a-z])/i.test(rule.announce ?? '')) ? SCHOOL : NEUTRAL);
