// The language of the guests' page and of their card. Staff read English.
//
// As with gettext, the English text is the key. So English needs no file, and a language that cannot be loaded falls back to it.

import { isGuest, state } from './store.js';

/** @typedef {Record<string, string | Partial<Record<Intl.LDMLPluralRule, string>>>} Texts */

/** Each language's own name, by its code. All but English have a file in `languages/`. */
export const LANGUAGES = { en: 'English', es: 'Español', fr: 'Français', de: 'Deutsch' };

/** The languages that have been loaded. @type {Record<string, Texts>} */
const loaded = {
  en: {
    '{count} songs': { one: '{count} song' },
    '{count} albums': { one: '{count} album' },
    'You can have {count} songs waiting at a time.': { one: 'You can have {count} song waiting at a time.' },
  },
};

/** The first of the browser's languages that the page has, with its region. `Intl` would refuse a tag such as `en-US@posix`. */
function browserLocale() {
  const tags = navigator.languages.flatMap(tag => tag.match(/^[a-z]+(?:-[a-z]{2}\b|-\d{3}\b)?/i) ?? []);
  return tags.find(tag => Object.hasOwn(LANGUAGES, tag.split('-')[0])) ?? 'en';
}

export const browserLanguage = () => browserLocale().split('-')[0];

/** The code of the page's language. Guests get the password form while they are switched off. */
export const language = () => ((isGuest() || state.lock) && loaded[browserLanguage()] ? browserLanguage() : 'en');

/** The locale for numbers and times. Staff get the 24 hours of the timetable. */
export const locale = () => (isGuest() ? browserLocale() : 'en-GB');

/**
 * Resolves to whether it succeeded.
 * @param {string} code
 */
export async function loadLanguage(code) {
  loaded[code] ??= (await import(`../languages/${code}.js`).catch(() => null))?.texts;
  return Boolean(loaded[code]);
}

/**
 * Translates a text, and fills in its `{values}`. The value `count` chooses the plural form.
 * @param {string} english A literal, so that the test for missing texts finds it.
 * @param {Record<string, string | number>} values
 */
export function t(english, values = {}, code = language()) {
  const entry = loaded[code]?.[english] ?? english;
  const text =
    typeof entry === 'string' ? entry : (entry[new Intl.PluralRules(code).select(Number(values.count))] ?? entry.other ?? english);
  return text.replace(/\{(\w+)\}/g, (_, name) => values[name].toLocaleString(locale()));
}

/**
 * Why a node has refused a request. A guest gets a text that follows from the error's code.
 * @param {string | undefined} code
 * @param {string} reason The node's own sentence.
 */
export function refusalText(code, reason) {
  if (!isGuest()) return reason;
  /** @type {Record<string, string>} */
  const texts = {
    too_many_wishes: t('You have no wishes left. Wait until one of yours has begun.'),
    already_wished: t('Somebody has already wished for this song.'),
    music_stopped: t('The music is switched off, so wishes cannot play now.'),
    radio_on_air: t('A radio is on, so wishes cannot play now.'),
    live_on_air: t('Live sound is on, so wishes cannot play now.'),
    song_repeats: t('One song is on repeat, so wishes cannot play now.'),
    song_not_queued: t('This wish is no longer waiting.'),
    queue_full: t('The queue is full.'),
    music_unavailable: t('This is unavailable while its computer or disk is away.'),
    not_in_library: t('This is not there any more.'),
    forbidden: t('Only staff can do that.'),
    password_required: t('Only staff can do that.'),
    too_large: t('This file is too large.'),
    disk_full: t('There is no space for this file.'),
    upload_refused: t('This file cannot be played here.'),
  };
  return texts[code ?? ''] ?? (language() === 'en' ? reason : t('That did not work. Try again, or ask the staff.'));
}
