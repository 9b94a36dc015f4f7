// The library's songs, albums and artists as they appear in lists.

/** @import { View } from '../vendor.js' */
/** @import { Album, Artist, Song } from '../model/types.js' */

import { enqueue } from '../model/library.js';
import { go, linkTo } from '../model/route.js';
import { isGuest, isStaff } from '../model/store.js';
import { count, dotted, duration, titleOf } from '../model/text.js';
import { html } from '../vendor.js';
import { button, cover, iconButton, row, words } from './parts.js';
import { menuButton, openPlayMenu } from './play-menu.js';
import { item } from './sheet.js';

/**
 * A tap opens the song's menu. The button beside it does the most common thing: staff play it next, and guests wish for it.
 * @param {Song} song
 * @param {{ key?: string, leading?: View, details?: string, trailing?: View, extras?: () => View }} options
 */
export function songRow(song, { key = song.id, leading, details = dotted(song.artist, song.album), trailing, extras } = {}) {
  const { id, artist, album_id, available: isAvailable } = song;
  const name = song.title === undefined ? 'A song that has left the library' : titleOf(song);
  const choice = { songs: [id] };
  const art = () => cover('song', song.album || name, song.cover);
  const links = () => [
    album_id && item('album', 'Go to the album', () => go('library', 'albums', album_id)),
    artist && item('artist', 'Go to the artist', () => go('library', 'artists', artist)),
    extras?.(),
  ];
  const shortcut = isStaff() ? iconButton('next', `Play next: ${name}`, () => enqueue(choice, name, 'next'), { class: 'shortcut' })
    : isGuest() && button(null, 'Wish', () => enqueue(choice, name, 'wish'), { class: 'shortcut', 'aria-label': `Wish for ${name}` });
  return row({
    key,
    class: isAvailable ? '' : 'unavailable',
    open: () => openPlayMenu({ choice, name, details: dotted(artist, song.album), art: art(), isAvailable, extras: links }),
    leading: leading ?? art(),
    title: name,
    details: dotted(!isAvailable && 'Unavailable', details),
    trailing: [song.duration_ms ? html`<small class="number">${duration(song.duration_ms)}</small>` : null, trailing ?? (isAvailable && shortcut)],
  });
}

/** @param {Song[]} songs */
export const songList = songs => html`<ul class="songs">${songs.map(song => songRow(song))}</ul>`;

/** @param {Album[]} albums */
export const albumGrid = albums => html`<ul class="albums">${albums.map(album => html`<li key=${album.id} class=${album.available ? '' : 'unavailable'}>
  <a href=${linkTo('library', 'albums', album.id)}>
    ${cover('album', album.title, album.cover)}${words(album.title, dotted(!album.available && 'Unavailable', album.artist))}
  </a>
</li>`)}</ul>`;

/** @param {Artist[]} artists */
export const artistList = artists => html`<ul class="columns">${artists.map(({ name, albums, songs }) => {
  const details = dotted(albums && count(albums, 'album'), count(songs, 'song'));
  const trailing = menuButton({ choice: { artist: name }, name, details });
  return row({ key: name, open: linkTo('library', 'artists', name), leading: cover('artist', name), title: name, details, trailing });
})}</ul>`;
