// Formatting of times, numbers and lists.

import { locale, t } from './language.js';

const DAY_MS = 86400000;

/**
 * A time as the site's clocks show it, with its date unless it is within 24 hours.
 * @param {string} time RFC 3339, with the site's offset.
 */
export function siteTime(time) {
  /** @type {Intl.DateTimeFormatOptions} */
  const date = { weekday: 'short', day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' };
  const isSoon = Date.parse(time) - Date.now() < DAY_MS;
  return new Date(`${time.slice(0, 19)}Z`).toLocaleString(locale(), { ...(isSoon ? { timeStyle: 'short' } : date), timeZone: 'UTC' });
}

/** @param {number} ms */
export function duration(ms) {
  const seconds = Math.floor(ms / 1000);
  const two = (/** @type {number} */ number) => String(number % 60).padStart(2, '0');
  const [minutes, hours] = [Math.floor(seconds / 60), Math.floor(seconds / 3600)];
  return hours ? `${hours}:${two(minutes)}:${two(seconds)}` : `${minutes}:${two(seconds)}`;
}

/** @param {number} number */
export const digits = number => number.toLocaleString(locale());

/** @param {number} count */
export const songCount = count => t('{count} songs', { count });

/**
 * "1 song" or "1,200 songs".
 * @param {number} number
 * @param {string} noun
 */
export const count = (number, noun) => `${digits(number)} ${noun}${number === 1 ? '' : 's'}`;

/**
 * "340 MB" or "1.2 GB".
 * @param {number} bytes
 */
export const size = bytes => (bytes < 1e9 ? `${Math.ceil(bytes / 1e6)} MB` : `${(bytes / 1e9).toFixed(1)} GB`);

/**
 * Joins the parts that are not empty.
 * @param {unknown[]} parts
 */
export const dotted = (...parts) => parts.filter(Boolean).join(' · ');

/**
 * Adds a sentence to a message, if there is one.
 * @param {string} message
 * @param {string} [note]
 */
export const withNote = (message, note) => (note ? `${message.replace(/\.$/, '')}. ${note}` : message);

/** @param {{ title?: string | null }} song */
export const titleOf = song => song.title || t('Untitled');

/**
 * Names of stations, playlists and radios ignore case. The unnamed station is null or empty.
 * @param {string | null} one
 * @param {string | null} other
 */
export const isSameName = (one, other) => (one ?? '').toLowerCase() === (other ?? '').toLowerCase();

/**
 * A response's warnings, in the wording that names no command.
 * @param {{ warnings?: string[], plain_warnings?: string[] | null }} response
 */
export const warningsOf = ({ warnings = [], plain_warnings }) => plain_warnings ?? warnings;
