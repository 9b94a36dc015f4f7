// The music that staff have added from a phone: its space on the box, adding more, and deleting songs.

/** @import { ResponseOf } from '../../model/request-types.js' */
/** @import { Song } from '../../model/types.js' */

import { get } from '../../model/requests.js';
import { deleteUpload } from '../../model/settings/site.js';
import { state } from '../../model/store.js';
import { count, dotted, size, titleOf } from '../../model/text.js';
import { html } from '../../vendor.js';
import { useList } from '../loading.js';
import { iconButton, words } from '../parts.js';
import { item, openSheet } from '../sheet.js';
import { uploadButton, uploadList } from '../uploads.js';
import { group } from './rows.js';

/** @param {Song} song */
function songLine(song) {
  const ask = () =>
    openSheet(`Delete “${titleOf(song)}”?`, 'Its file is deleted from its computer.', () =>
      item('remove', 'Delete the song', () => deleteUpload(song)),
    );
  return html`<li key=${song.id} class="setting">
    ${words(titleOf(song), dotted(!song.available && 'Unavailable', song.artist, song.album))}
    ${iconButton('remove', `Delete ${titleOf(song)}`, ask, { 'aria-haspopup': 'dialog' })}
  </li>`;
}

/** @param {ResponseOf<'library/uploads'>} store */
function space({ computer, lasting, warning, quota_bytes: quota, used_bytes: used, free_bytes: free }) {
  if (!lasting) return html`<p class="note">Songs cannot be added on ${computer}${warning && `: ${warning}`}.</p>`;
  return html`<div class="card stack">
    <div id="space">
      ${words(`${size(free)} free on ${computer}`, `Uploads take ${size(used)} of the ${size(quota)} that they may use.`)}
    </div>
    <span class="bar" style=${{ '--share': String(used / (used + free || 1)) }} />
    <div class="tools">${uploadButton(false)}</div>
    <small>The songs join the library without playing, and stay after a restart. Keep the phone’s screen on until they have arrived.</small>
  </div>`;
}

export function Music() {
  const { list, footer } = useList(get('library/uploads'), ['songs'], state.site.library.revision);
  return html`<header class="title"><h1>Music from the phone</h1></header>
    ${list && space(list)}
    ${uploadList(false)}
    ${list && list.total > 0 && group(count(list.total, 'song'), html`<ul id="uploaded">${list.songs.map(songLine)}</ul>`)}
    ${footer}`;
}
