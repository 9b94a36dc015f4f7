// The site's recent changes, each of which can be taken back.

/** @import { RecentChange } from '../../model/api.js' */

import { redo, undo } from '../../model/edits.js';
import { get } from '../../model/requests.js';
import { state } from '../../model/store.js';
import { capital } from '../../model/timetable/when.js';
import { html } from '../../vendor.js';
import { useJson } from '../loading.js';
import { button, words } from '../parts.js';
import { item, openSheet } from '../sheet.js';
import { group, setting } from './rows.js';

export function Changes() {
  const { value, error } = useJson(get('site/changes'), state.site.revision);
  const rows = value?.changes.map(row) ?? [];
  return html`<header class="title"><h1>Recent changes</h1></header>
    ${rows.length ? group('Latest first', rows) : html`<p class="hint">${value ? 'Nothing has been changed yet.' : error || 'Loading…'}</p>`}`;
}

/**
 * A change that was undone has a menu, because a double tap on Undo would reach a button in its place.
 * @param {RecentChange} recent
 */
function row({ change, what, undone_by }) {
  const title = capital(what);
  if (undone_by) {
    return setting(title, 'Undone', () => openSheet(title, 'Undone', () => item('repeat', 'Redo', () => redo(undone_by, what))));
  }
  return html`<div key=${change} class="setting">
    ${words(title, '')}${button(null, 'Undo', () => undo(change), { 'aria-label': `Undo: ${title}` })}
  </div>`;
}
