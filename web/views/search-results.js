// The search for everything that has a name: as a view of its own, and as the list from which a form picks music.

/** @import { View } from '../vendor.js' */
/** @import { Album, Artist, Folder, Genre, Song, Year } from '../model/types.js' */

import { t } from '../model/language.js';
import { get } from '../model/requests.js';
import { isGuest, isStaff, state } from '../model/store.js';
import { dotted, isSameName, songCount, titleOf } from '../model/text.js';
import { html } from '../vendor.js';
import { folderRow, useLibrary } from './browse.js';
import { albumGrid, groupCover, groupRow, songList } from './items.js';
import { useList } from './loading.js';
import { cover, empty, row } from './parts.js';
import { openPlayMenu } from './play-menu.js';
import { playlistRow } from './saved.js';

/**
 * @typedef {{ playlist: { name: string, songs: number }, radio: { name: string }, folder: Folder, album: Album, artist: Artist,
 *   genre: Genre, year: Year, song: Song }} Items
 * @typedef {keyof Items} Kind
 * @typedef {{ [K in Kind as `${K}s`]?: Items[K][] }} Found
 * @typedef {(kind: Kind, item: Items[Kind]) => unknown} OnPick
 * @typedef {{ items: Items[Kind][], view: View }} Section
 */

/** The best songs come early, but the endless rest of them must not bury the other results. */
const BEST_SONGS = 5;
/** A query that matches at most this many artists is probably a name, so they come first. */
const FEW_ARTISTS = 3;

export function Search() {
  return html`<h1 class="unseen">${t('Search music')}</h1><${SearchResults} query=${state.route[1] ?? ''} />`;
}

/**
 * With `onPick`, the rows have no menus, and an empty query lists the playlists, the radios and the top folders.
 * @param {{ query: string, onPick?: OnPick }} props
 */
export function SearchResults({ query, onPick }) {
  if (query.trim()) return html`<${Matches} query=${query.trim()} onPick=${onPick} />`;
  if (onPick) return html`<${Suggestions} onPick=${onPick} />`;
  return empty('search', t('Search music'), t('Type the name of a song, an artist, an album or a playlist.'));
}

/** Changes whenever the results of a search may. */
const version = () => JSON.stringify([state.site.library.revision, state.site.playlists, state.site.radios]);

/** @param {{ query: string, onPick?: OnPick }} props */
function Matches({ query, onPick }) {
  const { list, footer } = useList(get('library/search', { q: query }), ['songs'], version());
  if (!list) return footer;
  const sections = exactFirst(onPick ? pickingSections(list, onPick) : browsingSections(list, query), query);
  if (sections.some(Boolean)) return [sections, footer];
  const help = state.site.library.scanning ? t('Scanning the folders. More songs may appear.') : t('Try fewer or shorter words.');
  return empty('search', t('Nothing found'), help);
}

/** @param {{ onPick: OnPick }} props */
function Suggestions({ onPick }) {
  const saved = useList(get('playlists'), ['playlists'], version());
  const top = useLibrary(get('library/folders', { path: '' }), 'folders');
  return [
    pickingSections({ playlists: saved.list?.playlists }, onPick).map(viewOf),
    saved.list && saved.footer,
    pickingSections({ radios: state.site.radios, folders: top.list?.folders }, onPick).map(viewOf),
    // A folder's songs follow its subfolders, and are not listed here.
    !top.list?.songs.length && top.footer,
  ];
}

/** @param {Section} section */
const viewOf = section => section.view;

/** @param {Items[Kind]} item */
function nameOf(item) {
  if ('name' in item) return item.name;
  return 'title' in item ? (item.title ?? null) : String(item.year);
}

/**
 * Draws the sections that have an exact match before the others. The last section stays last, because it is endless.
 * @param {Section[]} sections
 * @param {string} query
 */
function exactFirst(sections, query) {
  const exact = sections.slice(0, -1).filter(({ items }) => items.some(item => isSameName(nameOf(item), query)));
  return [...exact, ...sections.filter(section => !exact.includes(section))].map(viewOf);
}

/** @type {<T extends Items[Kind]>(title: string, items: T[] | undefined, draw: (items: T[]) => View) => Section} */
const section = (title, items = [], draw) => ({
  items,
  view: items.length ? html`<section key=${title} class="results" aria-label=${title}><h2>${title}</h2>${draw(items)}</section>` : null,
});

/** @type {<T extends Items[Kind]>(title: string, items: T[] | undefined, rowOf: (item: T, index: number) => View) => Section} */
const rows = (title, items, rowOf) => section(title, items, items => html`<ul class="columns">${items.map(rowOf)}</ul>`);

/**
 * @param {Found} found
 * @param {string} query
 */
function browsingSections({ playlists, radios, folders, albums, artists = [], genres, years, songs = [] }, query) {
  const first = artists.length > FEW_ARTISTS ? artists.filter(({ name }) => isSameName(name, query)) : artists;
  const others = artists.filter(artist => !first.includes(artist));
  const isFile = (/** @type {string} */ name) => !state.site.playlists.some(saved => isSameName(saved.name, name));
  const groups = [
    rows('Folders', isGuest() ? [] : folders, folderRow),
    rows(first.length ? t('More artists') : t('Artists'), others, artist => groupRow('artist', artist)),
    rows(t('Genres'), genres, genre => groupRow('genre', genre)),
    rows(t('Years'), years, ({ year, songs }) => groupRow('year', { name: String(year), songs })),
    section(t('Albums'), albums, albumGrid),
  ];
  const best = groups.some(viewOf) ? BEST_SONGS : 0;
  return [
    rows(t('Artists'), first, artist => groupRow('artist', artist)),
    rows(t('Playlists'), playlists, playlist => playlistRow({ ...playlist, read_only: isFile(playlist.name) })),
    rows('Radios', isStaff() ? radios : [], radioRow),
    section(t('Songs'), songs.slice(0, best), songList),
    ...groups,
    section(best ? t('More songs') : t('Songs'), songs.slice(best), songList),
  ];
}

/** @param {{ name: string }} radio */
function radioRow({ name }) {
  const open = () => openPlayMenu({ choice: { radio: name }, name, art: cover('radio', name) });
  return row({ key: name, open, leading: cover('radio', name), title: name, details: '' });
}

/**
 * @param {Found} found
 * @param {OnPick} onPick
 */
function pickingSections({ playlists, radios, folders, albums, artists, genres, years, songs }, onPick) {
  /** @type {<K extends Kind>(kind: K, describe: (item: Items[K]) => [string, string, View]) => (item: Items[K], key: number) => View} */
  const picking = (kind, describe) => (item, key) => {
    const [title, details, leading] = describe(item);
    return row({ key, open: () => onPick(kind, item), acts: true, leading, title, details });
  };
  const playlist = picking('playlist', ({ name, songs }) => [name, songCount(songs), cover('playlist', name)]);
  const radio = picking('radio', ({ name }) => [name, '', cover('radio', name)]);
  const folder = picking('folder', ({ name, path, songs }) => [
    name,
    dotted(songCount(songs), path !== name && path),
    cover('folder', name),
  ]);
  const album = picking('album', album => [album.title, album.artist, cover('album', album.title, album.cover)]);
  const artist = picking('artist', ({ name, songs }) => [name, songCount(songs), groupCover('artist', name)]);
  const genre = picking('genre', ({ name, songs }) => [name, songCount(songs), groupCover('genre', name)]);
  const year = picking('year', ({ year, songs }) => [String(year), songCount(songs), groupCover('year', String(year))]);
  const song = picking('song', song => [titleOf(song), dotted(song.artist, song.album), cover('song', song.album ?? '', song.cover)]);
  return [
    rows('Playlists', playlists, playlist),
    rows('Radios', radios, radio),
    rows('Folders', folders, folder),
    rows('Albums', albums, album),
    rows('Artists', artists, artist),
    rows('Genres', genres, genre),
    rows('Years', years, year),
    rows('Songs', songs, song),
  ];
}
