// The choice of a rule's music, with the Library's search.

import { state } from '../../model/store.js';
import { count } from '../../model/text.js';
import { ALL_SONGS } from '../../model/timetable/schedule.js';
import { capital } from '../../model/timetable/when.js';
import { html, useLayoutEffect, useRef, useState } from '../../vendor.js';
import { button, cover, row, withValue, words } from '../parts.js';
import { SearchResults } from '../search-results.js';

/**
 * @typedef {{ name: string, kind?: string }} Music Without a kind, the node works out what the name means.
 * @typedef {{ name?: string, path?: string, title?: string, artist?: string, year?: number }} Item A result of the search.
 */

/** A decade or a span of years, which the search lists only year by year. */
const YEARS = /^((\d\d)?\d0s|\d{4}-\d{4})$/;

/** @param {{ value: Music, set: (music: Music) => unknown }} props */
export function MusicField({ value: { name, kind }, set }) {
  const [isChanging, setChanging] = useState(false);
  const [field, isTouched] = [useRef(/** @type {HTMLElement | null} */ (null)), useRef(false)];
  const isSearching = isChanging || !name;
  // The focus would be lost with the row that was picked.
  useLayoutEffect(() => {
    if (isTouched.current) field.current?.querySelector(isSearching ? 'input' : 'button')?.focus();
    isTouched.current = true;
  }, [isSearching]);
  const pick = (/** @type {Music} */ music) => {
    set(music);
    setChanging(false);
  };
  return html`<fieldset id="music" ref=${field}>
    <legend>Music</legend>
    ${
      name &&
      html`<div class="beside chosen">
        ${name === ALL_SONGS ? words('All songs', '') : words(name.replace(/\/$/, ''), capital(kind ?? ''))}
        ${button(null, isChanging ? 'Keep' : 'Change', () => setChanging(!isChanging))}
      </div>`
    }
    ${isSearching && html`<${Picker} pick=${pick} />`}
  </fieldset>`;
}

/** @param {{ pick: (music: Music) => unknown }} props */
function Picker({ pick }) {
  const [typed, setTyped] = useState('');
  const [query, { songs }] = [typed.trim(), state.site.library];
  const onPick = (/** @type {string} */ kind, /** @type {Item} */ item) => pick({ kind, name: nameOf(kind, item) });
  const extra = (/** @type {string} */ title, /** @type {string} */ details, /** @type {Music} */ music) =>
    html`<ul>${row({ key: title, open: () => pick(music), acts: true, leading: cover('song', title), title, details })}</ul>`;
  return html`<input name="music" type="search" autocomplete="off" aria-label="Search for music" placeholder="Search for music"
      value=${typed} onInput=${withValue(setTyped)} onKeyDown=${ignoreEnter} onFocus=${showResults} />
    <div class="choices">
      ${!query && songs > 0 && extra('All songs', count(songs, 'song'), { name: ALL_SONGS, kind: 'folder' })}
      ${YEARS.test(query) && extra(query, 'All songs from these years', { name: query, kind: 'year' })}
      <${SearchResults} query=${query} onPick=${onPick} />
    </div>`;
}

/**
 * What a rule calls a result of the search.
 * @param {string} kind
 * @param {Item} item
 */
function nameOf(kind, { name, path = '', title, artist, year }) {
  if (kind === 'folder') return path;
  // Albums and songs often share a title.
  if (title) return artist ? `${title} by ${artist}` : title;
  return name ?? String(year);
}

/**
 * Scrolls the field up, so that neither the form's button nor a phone's keyboard covers the results.
 * @param {{ currentTarget: HTMLElement }} event
 */
const showResults = ({ currentTarget }) => currentTarget.parentElement?.scrollIntoView();

/**
 * Keeps Enter in a field from submitting the form.
 * @param {KeyboardEvent} event
 */
function ignoreEnter(event) {
  if (event.key === 'Enter') event.preventDefault();
}
