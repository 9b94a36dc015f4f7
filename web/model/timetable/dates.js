// Dates and times of the site. The API gives them in the site's zone, so they are cut from its text and never meet this device's zone.

export const DAY_MS = 86400000;

/** @param {string} at A time in RFC 3339. */
export const dateOf = at => at.slice(0, 10);

/**
 * "08:05", with seconds if it has any.
 * @param {string} at
 */
export const timeOf = at => at.slice(11, at.slice(17, 19) === '00' ? 16 : 19);

/**
 * @param {string} date
 * @param {number} days
 */
export const addDays = (date, days) => dateOf(new Date(Date.parse(date) + days * DAY_MS).toISOString());

/** @param {string} date */
export const mondayOf = date => addDays(date, -((new Date(date).getUTCDay() + 6) % 7));

/** @param {string | undefined} text */
export const isDate = text => /^\d{4}-\d\d-\d\d$/.test(text ?? '') && !isNaN(Date.parse(text ?? ''));

/** @param {Intl.DateTimeFormatOptions} options */
function formatter(options) {
  const format = new Intl.DateTimeFormat('en-GB', { timeZone: 'UTC', ...options });
  return (/** @type {string} */ date) => (isDate(date) ? format.format(Date.parse(date)) : date);
}

/** "Monday 1 March". */
export const dayName = formatter({ weekday: 'long', day: 'numeric', month: 'long' });
/** "Mon 1 Mar". */
export const shortDayName = formatter({ weekday: 'short', day: 'numeric', month: 'short' });
/** "1 Mar 2027". */
export const fullDate = formatter({ day: 'numeric', month: 'short', year: 'numeric' });

/**
 * "40 seconds", "5 minutes", "3 hours" or "2 days".
 * @param {number} ms
 */
export function roughly(ms) {
  const units = /** @type {const} */ ([
    ['day', DAY_MS],
    ['hour', 3600000],
    ['minute', 60000],
    ['second', 1000],
  ]);
  const [unit, size] = units.find(([, size]) => ms >= 1.5 * size) ?? units[3];
  return Math.round(ms / size).toLocaleString('en', { style: 'unit', unit, unitDisplay: 'long' });
}

export const deviceZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** @param {Date} time */
const onDevice = time => new Date(time.getTime() - time.getTimezoneOffset() * 60000).toISOString();

export const deviceDate = () => dateOf(onDevice(new Date()));

/**
 * Whether this device would show the same time of day. The names of zones cannot be compared, because a zone has several.
 * @param {string} at
 */
export const hasDeviceOffset = at => onDevice(new Date(at)).slice(0, 16) === at.slice(0, 16);

const rangeFormat = new Intl.DateTimeFormat('en-GB', { timeZone: 'UTC', day: 'numeric', month: 'short', year: 'numeric' });

/**
 * "15–19 Feb 2027", or a single date if both are the same.
 * @param {string} from
 * @param {string} to
 */
export const dateSpan = (from, to) => rangeFormat.formatRange(Date.parse(from), Date.parse(to));
