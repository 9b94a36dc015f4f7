// The dialogs that remove a dead computer's room, and its music folders. The second first shows what the library loses.

/** @import { Room, Source, Speaker } from '../model/types.js' */

import { submit } from '../model/edits.js';
import { forgetFolders, readLoss } from '../model/removal.js';
import { get, post } from '../model/requests.js';
import { replace } from '../model/route.js';
import { notify, state } from '../model/store.js';
import { count, dotted, titleOf } from '../model/text.js';
import { html } from '../vendor.js';
import { useList, useLoad } from './loading.js';
import { button, words } from './parts.js';
import { Form, openSheet } from './sheet.js';

/** @param {Room} room */
export const removalLabel = room => (room.speakers.length > 1 ? 'Remove this loudspeaker' : 'Remove this room');

/**
 * @param {Room} room
 * @param {Speaker} speaker
 */
export function askToRemove(room, speaker) {
  const name = room.speakers.length > 1 ? `a loudspeaker of ${room.name}` : room.name;
  const remove = async () => {
    await submit(post('site/remove', { room: speaker.id }), `Removed ${name}`);
    if (state.route[0] === 'settings' && state.route[2] === speaker.id) replace('settings');
    return true;
  };
  openSheet(
    `Remove ${name}?`,
    'It comes back if its computer is switched on again.',
    () => html`<${Form} verb="Remove it" submit=${remove}>
      <p class="note">If you plan to replace its computer, do not remove it: a new one with the same name can take over its settings.</p>
      <p>Any music folders of its computer stay in the library. The notes in the Library tab offer to remove them.</p>
    <//>`,
  );
}

/** @param {string | undefined} computer Undefined for all computers. */
export const askToForget = computer =>
  openSheet(
    'Remove from the library?',
    'No file is deleted, and a folder that comes back is listed again.',
    () => html`<${FoldersForm} computer=${computer} />`,
  );

/** @param {{ computer: string | undefined }} props */
function FoldersForm({ computer }) {
  const { value: loss, error, reload } = useLoad(`loss ${computer}`, [state.site.library.revision], () => readLoss(computer));
  if (error) return html`<p class="inset" role="alert">${error}</p>${button(null, 'Try again', reload, { class: 'more' })}`;
  if (!loss) return html`<p class="inset">Loading…</p>`;
  const { sources, songs } = loss;
  if (!sources.length) return html`<p class="inset">No folder is away. One that does not respond cannot be removed here.</p>`;
  const remove = async () => {
    await forgetFolders(computer, loss).finally(reload);
    notify(`Removed ${count(sources.length, 'folder')} from the library`);
    return true;
  };
  return html`<${Form} class="long" verb=${sources.length > 1 ? 'Remove all of them' : 'Remove it'} submit=${remove}>
    ${folderList(sources)}
    ${lostSongs(computer, songs)}
  <//>`;
}

/** @param {Source[]} sources */
const folderList = sources => html`<p>${count(sources.length, 'music folder')} will leave the library:</p>
  <ul id="away" class="stack inset">
    ${sources.map(({ folder, computer, songs }) => html`<li>${words(folder || 'Files', dotted(computer, count(songs, 'song')))}</li>`)}
  </ul>`;

/**
 * @param {string | undefined} computer
 * @param {number} total
 */
const lostSongs = (computer, total) =>
  total
    ? html`<p>${count(total, 'song')} that no other folder has will be gone:</p><${SongList} computer=${computer} />`
    : html`<p>No songs will be gone.</p>`;

/** @param {{ computer: string | undefined }} props */
function SongList({ computer }) {
  const { list, footer } = useList(get('library/away', { computer }), ['songs'], state.site.library.revision);
  return html`<ul id="lost" class="stack inset">
      ${list?.songs.map(song => html`<li key=${song.id}>${words(titleOf(song), dotted(song.artist, song.album))}</li>`)}
    </ul>
    ${footer}`;
}
