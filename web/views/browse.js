// The views of the library's albums, artists, genres, years and folders.

/** @import { ApiRequest, KeyOfAny, PagedRoute, ResponseOf } from '../model/request-types.js' */
/** @import { Folder, Song, Year } from '../model/types.js' */

import { t } from '../model/language.js';
import { get } from '../model/requests.js';
import { linkTo } from '../model/route.js';
import { isGuest, state } from '../model/store.js';
import { dotted, songCount } from '../model/text.js';
import { html } from '../vendor.js';
import { albumGrid, artistList, choiceOf, genreList, groupCover, groupRow, groupTitle, songList, songRow } from './items.js';
import { useJson, useList } from './loading.js';
import { cover, empty, row } from './parts.js';
import { heading, menuButton } from './play-menu.js';

/**
 * A list of the library, which is loaded again when the library changes.
 * @template {PagedRoute} R
 * @template {KeyOfAny<ResponseOf<R>>} Field
 * @param {ApiRequest<R>} request
 * @param {Field[]} fields
 */
export const useLibrary = (request, ...fields) => useList(request, fields, state.site.library.revision);

const untagged = () =>
  isGuest()
    ? t('Use the search to find songs.')
    : html`These songs have no such tags. You can find them under <a href=${linkTo('library', 'folders')}>Folders</a>.`;

export function Albums() {
  const { list, footer } = useLibrary(get('library/albums'), 'albums');
  return [list && (list.total ? albumGrid(list.albums) : empty('album', t('No albums'), untagged())), footer];
}

/** @param {{ name: string }} props `name` is the album's id. */
export function AlbumView({ name: id }) {
  const { list, footer } = useLibrary(get('library/albums/{id}', { id }), 'songs');
  if (!list) return footer;
  const { album, songs } = list;
  const hasDiscs = songs.some(song => (song.disc ?? 1) > 1);
  const number = (/** @type {Song} */ { disc, track }) =>
    html`<small class="track number">${hasDiscs && track ? `${disc ?? 1}.` : ''}${track}</small>`;
  const track = (/** @type {Song} */ song) =>
    songRow(song, { within: { album: id }, leading: number(song), details: song.artist === album.artist ? '' : song.artist });
  const details = dotted(album.artist, album.date.slice(0, 4), songCount(album.songs), !album.available && t('Unavailable'));
  return [
    heading({
      choice: { album: id },
      name: album.title,
      details,
      art: cover('album', album.title, album.cover, 400),
      isAvailable: album.available,
    }),
    html`<ol class="songs tracks">${songs.map(track)}</ol>`,
    footer,
  ];
}

export function Artists() {
  const { list, footer } = useLibrary(get('library/artists'), 'artists');
  return [list && (list.total ? artistList(list.artists) : empty('artist', t('No artists'), untagged())), footer];
}

export function Genres() {
  const { list, footer } = useLibrary(get('library/genres'), 'genres');
  return [list && (list.total ? genreList(list.genres) : empty('song', t('No genres'), untagged())), footer];
}

/** Each decade, newest first, followed by its years. */
export function Years() {
  const { value, error } = useJson(get('library/years', { limit: 1000 }), state.site.library.revision);
  if (!value) return html`<p class=${error ? 'hint' : 'hint pending'}>${error || t('Loading…')}</p>`;
  /** @type {Year[]} */
  const years = [...value.years].reverse();
  const decadeOf = (/** @type {Year} */ { year }) => `${year - (year % 10)}s`;
  const section = (/** @type {string} */ name) => {
    const own = years.filter(year => decadeOf(year) === name);
    return html`<h2>${groupTitle('year', name)}</h2><ul class="columns">
      ${groupRow('year', { name, songs: own.reduce((sum, { songs }) => sum + songs, 0) })}
      ${own.map(({ year, songs }) => groupRow('year', { name: String(year), songs }))}
    </ul>`;
  };
  return years.length ? [...new Set(years.map(decadeOf))].map(section) : empty('calendar', t('No years'), untagged());
}

/**
 * The view of the albums and songs of one artist, genre, year or decade.
 * @param {'artist' | 'genre' | 'year'} kind
 */
const groupView = kind =>
  function GroupView(/** @type {{ name: string }} */ { name }) {
    const choice = choiceOf(kind, name);
    const albums = useLibrary(get('library/albums', choice), 'albums');
    const { list, footer } = useLibrary(get('library/songs', choice), 'songs');
    return [
      heading({ choice, name: groupTitle(kind, name), details: list ? songCount(list.total) : '', art: groupCover(kind, name) }),
      albums.list && albums.list.total > 0 && html`<h2>${t('Albums')}</h2>${albumGrid(albums.list.albums)}${albums.footer}`,
      list && html`<h2>${t('Songs')}</h2>${songList(list.songs, choice)}`,
      footer,
    ];
  };

export const [ArtistView, GenreView, YearView] = [groupView('artist'), groupView('genre'), groupView('year')];

/** @param {Folder} folder */
export function folderRow({ name, path, songs }) {
  const details = songCount(songs);
  const trailing = menuButton({ choice: { folder: path }, name, details });
  return row({ key: path, open: linkTo('library', 'folders', path), leading: cover('folder', name), title: name, details, trailing });
}

/** @param {{ name?: string }} props `name` is the folder's path. */
export function FolderView({ name: path = '' }) {
  const { list, footer } = useLibrary(get('library/folders', { path }), 'folders', 'songs');
  const parts = path.split('/');
  return [
    path &&
      heading({
        choice: { folder: path },
        name: parts[parts.length - 1],
        details: parts.slice(0, -1).join(' / '),
        art: cover('folder', parts[parts.length - 1]),
      }),
    list &&
      html`<ul class="columns">${list.folders.map(folderRow)}</ul>${songList(list.songs, list.folders.length ? { beside: path } : { folder: path })}`,
    footer,
  ];
}
