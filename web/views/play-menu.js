// The ways to play something from the library: its menu, and the buttons above an album, an artist, a folder or a playlist.

/** @import { View } from '../vendor.js' */
/** @import { Playlist } from '../model/library.js' */
/** @import { Choice, LibraryChoice, Site } from '../model/types.js' */

import { chooseStation } from '../model/events.js';
import { t } from '../model/language.js';
import { addToPlaylist, createPlaylist, enqueue } from '../model/library.js';
import { play } from '../model/play.js';
import { shownStation, stationLabel, usedStations } from '../model/stations.js';
import { isGuest, isStaff, state } from '../model/store.js';
import { wish } from '../model/wishes.js';
import { html } from '../vendor.js';
import { input, NOT_BLANK, useFields } from './fields.js';
import { button, iconButton } from './parts.js';
import { Form, item, openSheet, openSheetOf } from './sheet.js';
import { hasChoiceOfRooms, openWhere } from './where.js';

/**
 * Something that can be played. `extras` are further items of its menu. If others can change it, `find` looks up its present state.
 * A song that `hasLeft` is not in the library any more.
 * @typedef {{ choice: Choice, name: string, details?: string, art?: View, isAvailable?: boolean, hasLeft?: boolean,
 *   extras?: () => View, find?: () => Playable | undefined }} Playable
 */

/** @typedef {{ verb: string, submit: (name: string, revision: number) => unknown, playlist?: Playlist }} NameProps */

/** @param {NameProps} props `playlist` is left out for a new one. */
export function PlaylistName({ verb, submit, playlist }) {
  const [{ text }, set] = useFields({ text: playlist?.name ?? '' });
  const reload = (/** @type {Site} */ site) => site.playlists.find(({ id }) => id === playlist?.id)?.name ?? '';
  return html`<${Form} verb=${verb} revision=${playlist && state.site.revision} reload=${reload}
    submit=${(/** @type {number} */ revision) => submit(text.trim(), revision)}>
    ${input('Name of the playlist', text, text => set({ text }), { name: 'name', ...NOT_BLANK, autofocus: true })}
  <//>`;
}

/**
 * @param {string} title
 * @param {NameProps} props
 */
export const askPlaylistName = (title, props) => openSheet(title, '', () => html`<${PlaylistName} ...${props} />`);

/**
 * @param {LibraryChoice} choice
 * @param {string} name
 */
export const openPlaylists = (choice, name) =>
  openSheet('Add to a playlist', name, () => [
    item('add', 'New playlist', () => askPlaylistName('New playlist', { verb: 'Create', submit: name => createPlaylist(name, choice) })),
    state.site.playlists.map(playlist => item('playlist', playlist.name, () => addToPlaylist(playlist, choice))),
  ]);

const stationChoice = () =>
  usedStations().length > 1 &&
  html`<div class="chips" role="group" aria-label=${t('Rooms')}>
    <small>${t('In')}</small>
    ${usedStations().map(station =>
      button(null, stationLabel(station.name), () => chooseStation(station.name), { 'aria-pressed': String(station === shownStation()) }),
    )}
  </div>`;

/** @param {Playable} playable */
export const openPlayMenu = playable =>
  openSheetOf(playable.find ?? (() => playable), ({ choice, name, details, art, isAvailable = true, hasLeft, extras }) => ({
    title: name,
    details,
    leading: art,
    content: [
      !isAvailable &&
        html`<p class="note">${hasLeft ? t('A song that has left the library') : t('This is unavailable while its computer or disk is away.')}</p>`,
      isAvailable && isGuest() && 'songs' in choice && [stationChoice(), item('wish', t('Wish for this song'), () => wish(choice, name))],
      isAvailable &&
        isStaff() && [
          stationChoice(),
          item('play', 'Play now', () => play(choice, name)),
          hasChoiceOfRooms() && item('room', 'Play in…', () => openWhere(choice, name)),
          item('next', 'Play next', () => enqueue(choice, name, 'next')),
          item('end', 'Add to the end of the queue', () => enqueue(choice, name, 'end')),
        ],
      isStaff() && !('radio' in choice || 'playlist' in choice) && item('playlist', 'Add to a playlist', () => openPlaylists(choice, name)),
      extras?.(),
    ],
  }));

/** @param {Playable} playable */
export const menuButton = playable =>
  isStaff() && iconButton('more', `More for ${playable.name}`, () => openPlayMenu(playable), { 'aria-haspopup': 'dialog' });

/**
 * The top of a view of several songs.
 * @param {Playable} playable
 */
export function heading(playable) {
  const { choice, name, details, art, isAvailable = true } = playable;
  return html`<header class="heading">
    <div class="hero">${art}<div><h1>${name}</h1><p>${details}</p></div></div>
    ${
      isStaff() &&
      html`<div class="tools">
        ${button('play', 'Play', () => play(choice, name), { id: 'play', class: 'filled', disabled: !isAvailable })}
        ${
          hasChoiceOfRooms() &&
          button(null, 'Play in…', () => openWhere(choice, name), { disabled: !isAvailable, 'aria-haspopup': 'dialog' })
        }
        ${iconButton('shuffle', 'Shuffle', () => play(choice, name, { shuffle: true }), { disabled: !isAvailable })}
        ${menuButton(playable)}
      </div>`
    }
  </header>`;
}
