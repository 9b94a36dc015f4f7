// The views of the playlists and radios.

/** @import { Entry } from '../model/library.js' */
/** @import { Radio, Song } from '../model/types.js' */

import { t } from '../model/language.js';
import {
  createPlaylist,
  deletePlaylist,
  deleteRadio,
  moveInPlaylist,
  readRadios,
  removeFromPlaylist,
  renamePlaylist,
  saveRadio,
} from '../model/library.js';
import { get } from '../model/requests.js';
import { linkTo, replace } from '../model/route.js';
import { isGuest, isStaff, state } from '../model/store.js';
import { digits, dotted, isSameName, songCount, titleOf } from '../model/text.js';
import { html, useState } from '../vendor.js';
import { input, NOT_BLANK, useFields } from './fields.js';
import { songRow } from './items.js';
import { useList, useLoad } from './loading.js';
import { button, cover, empty, row } from './parts.js';
import { askPlaylistName, heading, menuButton, openPlayMenu } from './play-menu.js';
import { handle } from './reorder.js';
import { Form, item, openSheet } from './sheet.js';

/**
 * @param {string} name
 * @param {number} songs
 * @param {{ read_only?: boolean, missing?: number }} file What the node says about a playlist file.
 */
function playablePlaylist(name, songs, { read_only: isFile, missing }) {
  const leave = (/** @type {string[]} */ ...to) => state.route[2] === name && replace('library', 'playlists', ...to);
  const { revision } = state.site;
  /** @type {(newName: string, revision: number) => Promise<boolean>} */
  const rename = async (newName, revision) => (await renamePlaylist(name, newName, revision)) && (leave(newName), true);
  const discard = async () => (await deletePlaylist(name, revision)) && leave();
  const extras = () =>
    !isFile && [
      item('edit', 'Rename', () => askPlaylistName('Rename the playlist', { verb: 'Rename', submit: rename, name, revision })),
      item('remove', 'Delete', () =>
        openSheet(`Delete “${name}”?`, 'Its songs stay in the library.', () => item('remove', 'Delete the playlist', discard)),
      ),
    ];
  const details = dotted(songCount(songs), !isGuest() && dotted(isFile && 'File', missing && `${digits(missing)} missing`));
  return { choice: { playlist: name }, name, details, art: cover('playlist', name), extras };
}

/** @param {{ name: string, songs: number, read_only?: boolean, missing?: number }} playlist */
export function playlistRow({ name, songs, ...file }) {
  const playable = playablePlaylist(name, songs, file);
  return row({
    key: name,
    open: linkTo('library', 'playlists', name),
    leading: playable.art,
    title: name,
    details: playable.details,
    trailing: menuButton(playable),
  });
}

export function Playlists() {
  // The site's report has only the saved playlists, because a library can have thousands of files.
  const { playlists: saved, library } = state.site;
  const { list, footer } = useList(get('playlists'), ['playlists'], JSON.stringify([saved.map(({ name }) => name), library.revision]));
  const files = list?.playlists.filter(playlist => playlist.read_only) ?? [];
  return [
    isStaff() &&
      html`<div class="tools">${button('add', 'New playlist', () => askPlaylistName('New playlist', { verb: 'Create', submit: name => createPlaylist(name) }))}</div>`,
    html`<ul class="columns">${[...saved, ...files].map(playlistRow)}</ul>`,
    list &&
      !saved.length &&
      !files.length &&
      empty('playlist', t('No playlists yet'), isStaff() && 'Add songs or albums from their menus, or save the queue.'),
    footer,
  ];
}

/** @param {{ name: string }} props */
export function PlaylistView({ name }) {
  const revision = state.site.playlists.find(playlist => isSameName(playlist.name, name))?.revision;
  const { list, footer } = useList(get('playlists', { name }), ['songs'], `${revision} ${state.site.library.revision}`);
  // A dragged row must not jump back, so each edit shows at once, and stays until the list has been loaded after the last of them.
  const [edited, setEdited] = useState(/** @type {{ of: unknown, entries: Entry[] } | null} */ (null));
  if (!list) return footer;
  const isEditing = state.pending.some(change => change.route.startsWith('playlists/'));
  const loaded = list.songs.map((/** @type {Song} */ song, at) => ({ song, entry: list.entries?.[at] ?? at }));
  const entries = edited && (isEditing || edited.of === list) ? edited.entries : loaded;
  /** @type {(one: Entry, to: number | null) => Promise<void>} */
  const edit = async (one, to) => {
    const others = entries.filter(other => other !== one);
    setEdited({ of: list, entries: to === null ? others : [...others.slice(0, to), one, ...others.slice(to)] });
    if (!(await (to === null ? removeFromPlaylist(name, one) : moveInPlaylist(name, one, others[to - 1])))) setEdited(null);
  };
  const isEditable = isStaff() && !list.read_only;
  /** A song can be in a playlist twice. @type {Record<string, number>} */
  const copies = {};
  const editableRow = (/** @type {Entry} */ one, /** @type {number} */ at) =>
    songRow(one.song, {
      within: { playlist: name },
      key: String(one.entry),
      copy: (copies[one.song.id] = (copies[one.song.id] ?? -1) + 1),
      ...(isEditable && {
        trailing: handle(titleOf(one.song), to => edit(one, to)),
        extras: () => [
          at > 0 && item('up', 'Move up', () => edit(one, at - 1)),
          at < entries.length - 1 && item('down', 'Move down', () => edit(one, at + 1)),
          item('remove', 'Remove from the playlist', () => edit(one, null)),
        ],
      }),
    });
  return [
    heading({ ...playablePlaylist(name, list.total, list), isAvailable: list.total > 0 }),
    html`<ol class="songs">${entries.map(editableRow)}</ol>`,
    !entries.length &&
      empty('playlist', t('This playlist is empty'), isEditable && 'Choose “Add to a playlist” in the menu of a song or an album.'),
    footer,
  ];
}

/** @param {{ radio?: Radio, revision?: number }} props Both are left out for a new radio. */
function RadioForm({ radio, revision }) {
  const [shown, setShown] = useState(radio);
  const [isGone, setGone] = useState(false);
  const [{ name, address }, set] = useFields({ name: shown?.name ?? '', address: shown?.address ?? '' });
  const save = (/** @type {number} */ revision) =>
    saveRadio({ name: name.trim(), address: address.trim(), instead_of: isGone ? undefined : shown?.name }, revision);
  const reload = async () => {
    const present = (await readRadios()).radios.find(other => isSameName(other.name, shown?.name ?? null));
    if (present) setShown(present);
    setGone(!present);
    return present ? dotted(present.name, present.address) : null;
  };
  return html`<${Form} verb="Save" submit=${save} revision=${revision} reload=${reload}>
    ${input('Name', name, name => set({ name }), { name: 'name', ...NOT_BLANK, autofocus: true })}
    ${input('Address of the stream', address, address => set({ address }), { name: 'address', ...NOT_BLANK, type: 'url' })}
  <//>`;
}

/**
 * @param {Radio} radio
 * @param {number} revision
 */
function radioRow(radio, revision) {
  const [{ name }, address] = [radio, radio.address ?? ''];
  const edit = () => openSheet('Edit the radio', '', () => html`<${RadioForm} radio=${radio} revision=${revision} />`);
  const extras = () => [item('edit', 'Edit', edit), item('remove', 'Delete', () => deleteRadio(name, revision))];
  const open = () =>
    openPlayMenu({ choice: { radio: name }, name, details: address, art: cover('radio', name), extras: () => isStaff() && extras() });
  return row({ key: name, open, leading: cover('radio', name), title: name, details: address });
}

export function Radios() {
  const { value, error } = useLoad('radios', [state.site.revision, JSON.stringify(state.site.radios)], readRadios);
  const add = () => openSheet('New radio', '', () => html`<${RadioForm} />`);
  return [
    isStaff() && html`<div class="tools">${button('add', 'New radio', add)}</div>`,
    html`<ul class="columns">${value?.radios.map(radio => radioRow(radio, value.revision))}</ul>`,
    error && html`<p class="hint" role="alert">${error}</p>`,
    value && !value.radios.length && empty('radio', 'No radios yet', 'Save the address of an internet radio, and play it in any room.'),
  ];
}
