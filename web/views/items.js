// The library's songs, albums, artists and genres as they appear in lists.

/** @import { View } from '../vendor.js' */
/** @import { Album, Artist, Choice, Genre, Song } from '../model/types.js' */
/** @import { Playable } from './play-menu.js' */

import { t } from '../model/language.js';
import { enqueue } from '../model/library.js';
import { play, playInFolder } from '../model/play.js';
import { playingOf } from '../model/queue.js';
import { go, linkTo } from '../model/route.js';
import { queueTopic } from '../model/stations.js';
import { isGuest, isStaff, state } from '../model/store.js';
import { dotted, duration, songCount, titleOf } from '../model/text.js';
import { isWished, wish } from '../model/wishes.js';
import { html } from '../vendor.js';
import { button, cover, iconButton, row, words } from './parts.js';
import { menuButton, openPlayMenu } from './play-menu.js';
import { item } from './sheet.js';

/** @typedef {Choice | { beside: string }} List `beside` is the path of a folder, and stands for its songs without its subfolders. */

/**
 * In a list that can be played as a whole, which is `within`, a tap by staff plays on from the song, and a button opens its menu.
 * Elsewhere a tap opens the menu, and the button does the most common thing: staff play the song next, and guests wish for it.
 * `copy` counts the earlier copies of the song in the list, and `isListed` says whether this one is still there.
 * @param {Song} song
 * @param {{ within?: List, key?: string, copy?: number, leading?: View, details?: string | null, trailing?: View, extras?: () => View,
 *   isListed?: () => boolean }} options
 */
export function songRow(song, options = {}) {
  const { within, key = song.id, copy, leading, details = dotted(song.artist, song.album), trailing, extras, isListed } = options;
  const { id, artist, artists = artist ? [artist] : [], album_id, available: isAvailable } = song;
  const name = song.title === undefined ? t('A song that has left the library') : titleOf(song);
  const choice = { songs: [id] };
  const art = () => cover('song', song.album || name, song.cover);
  const links = () => [
    album_id && item('album', t('Go to the album'), () => go('library', 'albums', album_id)),
    artists.map(one =>
      item('artist', artists.length > 1 ? t('Go to {name}', { name: one }) : t('Go to the artist'), () => go('library', 'artists', one)),
    ),
    extras?.(),
  ];
  const hasLeft = song.path === undefined;
  const find = () => (isListed?.() === false ? undefined : playable);
  /** @type {Playable} */
  const playable = { choice, name, details: dotted(artist, song.album), art: art(), isAvailable, hasLeft, extras: links, find };
  const playOn =
    within &&
    isStaff() &&
    isAvailable &&
    (() => ('beside' in within ? playInFolder(within.beside, name, id) : play(within, name, { startAt: id, startCopy: copy })));
  const shortcut = playOn
    ? menuButton(playable)
    : isStaff()
      ? iconButton('next', `Play next: ${name}`, () => enqueue(choice, name, 'next'))
      : isGuest() && wishButton(id, name);
  const isPlaying = playingOf(state[queueTopic()])?.library_id === id;
  return row({
    key,
    class: !isAvailable ? 'unavailable' : isPlaying ? 'current' : '',
    open: playOn || (() => openPlayMenu(playable)),
    acts: Boolean(playOn),
    leading: leading ?? art(),
    title: name,
    details: [isPlaying && html`<mark>${t('Current song')}</mark>`, dotted(!isAvailable && t('Unavailable'), details)],
    trailing: [
      song.duration_ms ? html`<small class="number">${duration(song.duration_ms)}</small>` : null,
      isAvailable && shortcut,
      trailing,
    ],
  });
}

/**
 * @param {string} id
 * @param {string} name
 */
const wishButton = (id, name) =>
  isWished(id)
    ? button('check', t('Wished'), () => {}, { class: 'wished', disabled: true })
    : button(null, t('Wish'), () => wish({ songs: [id] }, name), { 'aria-label': t('Wish for {name}', { name }) });

/**
 * @param {Song[]} songs
 * @param {List} [within]
 */
export const songList = (songs, within) => html`<ul class="songs">${songs.map(song => songRow(song, { within }))}</ul>`;

/** @param {Album[]} albums */
export const albumGrid = albums =>
  html`<ul class="albums">${albums.map(
    album => html`<li key=${album.id} class=${album.available ? '' : 'unavailable'}>
      <a href=${linkTo('library', 'albums', album.id)}>
        ${cover('album', album.title, album.cover, 400)}${words(album.title, dotted(!album.available && t('Unavailable'), album.artist))}
      </a>
    </li>`,
  )}</ul>`;

/**
 * The row of an artist, a genre or some years.
 * @param {'artist' | 'genre' | 'year'} kind
 * @param {{ name: string, albums?: number, songs: number }} group
 */
export function groupRow(kind, { name, albums, songs }) {
  const details = dotted(albums && t('{count} albums', { count: albums }), songCount(songs));
  const trailing = menuButton({ choice: choiceOf(kind, name), name, details });
  return row({
    key: name,
    open: linkTo('library', `${kind}s`, name),
    leading: groupCover(kind, name),
    title: groupTitle(kind, name),
    details,
    trailing,
  });
}

/**
 * The API names a decade in English, as "1980s".
 * @type {(kind: 'artist' | 'genre' | 'year', name: string) => string}
 */
export const groupTitle = (kind, name) => (kind === 'year' && name.endsWith('s') ? t('{decade}s', { decade: name.slice(0, -1) }) : name);

/** @type {(kind: 'artist' | 'genre' | 'year', name: string) => { artist: string } | { genre: string } | { year: string }} */
export const choiceOf = (kind, name) => ({ artist: { artist: name }, genre: { genre: name }, year: { year: name } })[kind];

/** @type {(kind: 'artist' | 'genre' | 'year', name: string) => View} */
export const groupCover = (kind, name) => cover(/** @type {const} */ ({ artist: 'artist', genre: 'song', year: 'calendar' })[kind], name);

/** @param {Artist[]} artists */
export const artistList = artists => html`<ul class="columns">${artists.map(artist => groupRow('artist', artist))}</ul>`;

/** @param {Genre[]} genres */
export const genreList = genres => html`<ul class="columns">${genres.map(genre => groupRow('genre', genre))}</ul>`;
