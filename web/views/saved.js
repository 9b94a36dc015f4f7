// The views of the playlists and radios.

/** @import { Entry, Playlist } from '../model/library.js' */
/** @import { Radio, Song } from '../model/types.js' */
/** @import { Playable } from './play-menu.js' */

import { t } from '../model/language.js';
import {
  createPlaylist,
  deletePlaylist,
  deleteRadio,
  findPlaylist,
  moveInPlaylist,
  removeFromPlaylist,
  renamePlaylist,
  saveRadio,
} from '../model/library.js';
import { call } from '../model/node.js';
import { get } from '../model/requests.js';
import { linkTo, replace } from '../model/route.js';
import { isGuest, isStaff, state } from '../model/store.js';
import { digits, dotted, songCount, titleOf } from '../model/text.js';
import { html, useRef, useState } from '../vendor.js';
import { input, NOT_BLANK, useFields } from './fields.js';
import { songRow } from './items.js';
import { useJson, useLatest, useList } from './loading.js';
import { button, cover, empty, row } from './parts.js';
import { askPlaylistName, heading, menuButton, openPlayMenu, PlaylistName } from './play-menu.js';
import { handle } from './reorder.js';
import { Form, item, openSheet, openSheetOf } from './sheet.js';

/** @param {string} id */
const askRename = id =>
  openSheetOf(
    () => findPlaylist(id),
    playlist => {
      /** @type {(name: string, revision: number) => unknown} */
      const submit = (name, revision) => renamePlaylist(id, name, revision);
      return { title: 'Rename the playlist', content: html`<${PlaylistName} verb="Rename" submit=${submit} playlist=${playlist} />` };
    },
  );

/** @param {Playlist} playlist */
async function discard(playlist) {
  const isShown = findPlaylist(state.route[2] ?? '')?.id === playlist.id;
  const { route } = state;
  if ((await deletePlaylist(playlist)) && isShown && state.route === route) replace('library', 'playlists');
}

/** @param {string} id */
const askDelete = id =>
  openSheetOf(
    () => findPlaylist(id),
    playlist => ({
      title: `Delete “${playlist.name}”?`,
      details: 'Its songs stay in the library.',
      content: item('remove', 'Delete the playlist', () => discard(playlist)),
    }),
  );

/** @typedef {{ name: string, songs: number, read_only?: boolean, missing?: number }} Listed A saved playlist, or a playlist file. */

/**
 * @param {Listed} playlist
 * @param {string} [id] A file has none.
 * @returns {Playable}
 */
function playablePlaylist({ name, songs, read_only: isFile, missing }, id) {
  const details = dotted(songCount(songs), !isGuest() && dotted(isFile && 'File', missing && `${digits(missing)} missing`));
  const playable = { choice: { playlist: id ?? name }, name, details, art: cover('playlist', name) };
  if (!id) return playable;
  const extras = () => [item('edit', 'Rename', () => askRename(id)), item('remove', 'Delete', () => askDelete(id))];
  const find = () => {
    const present = findPlaylist(id);
    return present && playablePlaylist(present, id);
  };
  return { ...playable, extras, find };
}

/** @param {Listed} playlist */
export function playlistRow(playlist) {
  const id = findPlaylist(playlist.name)?.id;
  const playable = playablePlaylist(playlist, id);
  return row({
    key: id ?? playlist.name,
    open: linkTo('library', 'playlists', id ?? playlist.name),
    leading: playable.art,
    title: playlist.name,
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

/** @param {{ name: string }} props The id of a saved playlist, or the name of any. */
export function PlaylistView({ name }) {
  const id = useRef(/** @type {string | undefined} */ (undefined));
  id.current ??= findPlaylist(name)?.id;
  const playlist = id.current ?? name;
  const version = `${findPlaylist(playlist)?.revision} ${state.site.library.revision}`;
  const { list, footer } = useList(get('playlists', { name: playlist }), ['songs'], version);
  // A dragged row must not jump back, so each edit shows at once, and stays until the list has been loaded after the last of them.
  const [edited, setEdited] = useState(/** @type {{ of: unknown, entries: Entry[] } | null} */ (null));
  const isEditing = state.pending.some(change => change.route.startsWith('playlists/'));
  const loaded = list?.songs.map((/** @type {Song} */ song, at) => ({ song, entry: list.entries?.[at] ?? at })) ?? [];
  const entries = list && edited && (isEditing || edited.of === list) ? edited.entries : loaded;
  const latest = useLatest({ list, entries }, [list, edited, isEditing]);
  if (!list) return footer;
  const placeOf = (/** @type {Entry} */ one) => latest.current.entries.findIndex(other => other.entry === one.entry);
  /** @type {(one: Entry, to: number | null) => Promise<void>} */
  const edit = async (one, to) => {
    const others = latest.current.entries.filter(other => other.entry !== one.entry);
    setEdited({ of: latest.current.list, entries: to === null ? others : [...others.slice(0, to), one, ...others.slice(to)] });
    if (!(await (to === null ? removeFromPlaylist(playlist, one) : moveInPlaylist(playlist, one, others[to - 1])))) setEdited(null);
  };
  const isEditable = isStaff() && !list.read_only;
  /** A song can be in a playlist twice. @type {Record<string, number>} */
  const copies = {};
  const editableRow = (/** @type {Entry} */ one) =>
    songRow(one.song, {
      within: { playlist },
      key: String(one.entry),
      copy: (copies[one.song.id] = (copies[one.song.id] ?? -1) + 1),
      ...(isEditable && {
        trailing: handle(titleOf(one.song), to => edit(one, to)),
        isListed: () => placeOf(one) >= 0,
        extras: () => [
          placeOf(one) > 0 && item('up', 'Move up', () => edit(one, placeOf(one) - 1)),
          placeOf(one) < latest.current.entries.length - 1 && item('down', 'Move down', () => edit(one, placeOf(one) + 1)),
          item('remove', 'Remove from the playlist', () => edit(one, null)),
        ],
      }),
    });
  return [
    heading({ ...playablePlaylist({ ...list, songs: list.total }, id.current), isAvailable: list.total > 0 }),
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
    const present = (await call(get('radios'))).radios.find(({ id }) => id === shown?.id);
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
 * @returns {Playable}
 */
function playableRadio(radio, revision) {
  const { name, address } = radio;
  const edit = () => openSheet('Edit the radio', '', () => html`<${RadioForm} radio=${radio} revision=${revision} />`);
  const extras = () => isStaff() && [item('edit', 'Edit', edit), item('remove', 'Delete', () => deleteRadio(name, revision))];
  return { choice: { radio: name }, name, details: address ?? '', art: cover('radio', name), extras };
}

export function Radios() {
  const { value, error } = useJson(get('radios'), JSON.stringify([state.site.revision, state.site.radios]));
  const radios = new Map(value?.radios.map(radio => [radio.id, playableRadio(radio, value.revision)]));
  const latest = useLatest(radios, [value]);
  const radioRow = (/** @type {[string, Playable]} */ [id, radio]) => {
    const open = () => openPlayMenu({ ...radio, find: () => latest.current.get(id) });
    return row({ key: id, open, leading: radio.art, title: radio.name, details: radio.details });
  };
  const add = () => openSheet('New radio', '', () => html`<${RadioForm} />`);
  return [
    isStaff() && html`<div class="tools">${button('add', 'New radio', add)}</div>`,
    html`<ul class="columns">${[...radios].map(radioRow)}</ul>`,
    error && html`<p class="hint" role="alert">${error}</p>`,
    value && !value.radios.length && empty('radio', 'No radios yet', 'Save the address of an internet radio, and play it in any room.'),
  ];
}
