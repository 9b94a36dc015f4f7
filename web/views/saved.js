// The views of the playlists and radios.

/** @import { Radio, Song } from '../model/types.js' */

import { t } from '../model/language.js';
import {
  changeRadio,
  createPlaylist,
  deletePlaylist,
  deleteRadio,
  moveInPlaylist,
  removeFromPlaylist,
  renamePlaylist,
  saveRadio,
} from '../model/library.js';
import { get } from '../model/requests.js';
import { linkTo, replace } from '../model/route.js';
import { isGuest, isStaff, notify, state } from '../model/store.js';
import { digits, dotted, isSameName, songCount, titleOf } from '../model/text.js';
import { html, useState } from '../vendor.js';
import { songRow } from './items.js';
import { useJson, useList } from './loading.js';
import { button, cover, empty, row } from './parts.js';
import { askPlaylistName, heading, menuButton, openPlayMenu } from './play-menu.js';
import { handle } from './reorder.js';
import { item, openForm, openSheet } from './sheet.js';

/**
 * @param {string} name
 * @param {number} songs
 * @param {{ read_only?: boolean, missing?: number }} file What the node says about a playlist file.
 */
function playablePlaylist(name, songs, { read_only: isFile, missing }) {
  const leave = (/** @type {string[]} */ ...to) => state.route[2] === name && replace('library', 'playlists', ...to);
  const rename = async (/** @type {string} */ newName) => (await renamePlaylist(name, newName)) && (leave(newName), true);
  const discard = async () => (await deletePlaylist(name)) && leave();
  const extras = () =>
    !isFile && [
      item('edit', 'Rename', () => askPlaylistName('Rename the playlist', 'Rename', rename, name)),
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
      html`<div class="tools">${button('add', 'New playlist', () => askPlaylistName('New playlist', 'Create', createPlaylist))}</div>`,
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
  // Edits name songs by position, so each one shows at once, and stays until the list has been loaded after the last of them.
  const [edited, setEdited] = useState(/** @type {{ of: unknown, songs: Song[] } | null} */ (null));
  if (!list) return footer;
  const isEditing = state.pending.some(change => change.route.startsWith('playlists/'));
  /** @type {Song[]} */
  const songs = edited && (isEditing || edited.of === list) ? edited.songs : list.songs;
  /** @type {(from: number, to: number | null) => Promise<void>} */
  const edit = async (from, to) => {
    const others = songs.filter((_, n) => n !== from);
    setEdited({ of: list, songs: to === null ? others : [...others.slice(0, to), songs[from], ...others.slice(to)] });
    if (!(await (to === null ? removeFromPlaylist(name, from, songs[from]) : moveInPlaylist(name, from, to)))) setEdited(null);
  };
  const isEditable = isStaff() && !list.read_only;
  /** A song can be in a playlist twice. @type {Record<string, number>} */
  const seen = {};
  const editableRow = (/** @type {Song} */ song, /** @type {number} */ at) =>
    songRow(song, {
      within: { playlist: name },
      key: `${song.id} ${(seen[song.id] = (seen[song.id] ?? 0) + 1)}`,
      ...(isEditable && {
        trailing: handle(titleOf(song), to => edit(at, to)),
        extras: () => [
          at > 0 && item('up', 'Move up', () => edit(at, at - 1)),
          at < songs.length - 1 && item('down', 'Move down', () => edit(at, at + 1)),
          item('remove', 'Remove from the playlist', () => edit(at, null)),
        ],
      }),
    });
  return [
    heading({ ...playablePlaylist(name, list.total, list), isAvailable: list.total > 0 }),
    html`<ol class="songs">${songs.map(editableRow)}</ol>`,
    !songs.length &&
      empty('playlist', t('This playlist is empty'), isEditable && 'Choose “Add to a playlist” in the menu of a song or an album.'),
    footer,
  ];
}

/**
 * Opens the form for a new radio, or for changing one.
 * @param {Radio} [radio]
 */
function editRadio(radio) {
  /** @type {(name: string, address: string) => unknown} */
  const submit = (name, address) => {
    if (!isSameName(radio?.name ?? null, name) && state.site.radios.some(other => isSameName(other.name, name)))
      return notify(`There is already a radio “${name}”. Choose another name.`);
    return radio ? changeRadio(radio, name, address) : saveRadio(name, address);
  };
  const fields = [
    { label: 'Name', value: radio?.name },
    { label: 'Address of the stream', value: radio?.address ?? '', type: /** @type {const} */ ('url') },
  ];
  openForm(radio ? 'Edit the radio' : 'New radio', { fields, verb: 'Save', submit });
}

/** @param {Radio} radio */
function radioRow(radio) {
  const [{ name }, address] = [radio, radio.address ?? ''];
  const extras = () => [item('edit', 'Edit', () => editRadio(radio)), item('remove', 'Delete', () => deleteRadio(name, address))];
  const open = () =>
    openPlayMenu({ choice: { radio: name }, name, details: address, art: cover('radio', name), extras: () => isStaff() && extras() });
  return row({ key: name, open, leading: cover('radio', name), title: name, details: address });
}

export function Radios() {
  // The site's report has no addresses, so a changed one shows only in the answer to a command.
  const { value, error } = useJson(get('radios'), JSON.stringify([state.site.radios, state.pending.length]));
  /** @type {Radio[]} */
  const radios = value?.radios ?? [];
  return [
    isStaff() && html`<div class="tools">${button('add', 'New radio', editRadio)}</div>`,
    html`<ul class="columns">${radios.map(radioRow)}</ul>`,
    error && html`<p class="hint" role="alert">${error}</p>`,
    value && !radios.length && empty('radio', 'No radios yet', 'Save the address of an internet radio, and play it in any room.'),
  ];
}
