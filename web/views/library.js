// The Library tab: its sections, and notes about the state of the library.

import { t } from '../model/language.js';
import { rescan } from '../model/library.js';
import { play } from '../model/play.js';
import { get } from '../model/requests.js';
import { go, linkTo } from '../model/route.js';
import { EMPTY_SITE, isGuest, isStaff, state } from '../model/store.js';
import { digits, songCount } from '../model/text.js';
import { html } from '../vendor.js';
import { Albums, AlbumView, Artists, ArtistView, FolderView, Genres, GenreView, Years, YearView } from './browse.js';
import { useJson } from './loading.js';
import { button, empty, iconButton } from './parts.js';
import { menuButton } from './play-menu.js';
import { Playlists, PlaylistView, Radios } from './saved.js';
import { item } from './sheet.js';
import { uploadButton } from './uploads.js';

/** `all` is the section's list, and `one` the view of one of its items. A section that `needsTags` is shown only if some song has them. */
const allSections = () => [
  { id: 'albums', label: t('Albums'), all: Albums, one: AlbumView, needsSongs: true },
  { id: 'artists', label: t('Artists'), all: Artists, one: ArtistView, needsSongs: true },
  { id: 'genres', label: t('Genres'), all: Genres, one: GenreView, needsSongs: true, needsTags: true },
  { id: 'years', label: t('Years'), all: Years, one: YearView, needsSongs: true, needsTags: true },
  { id: 'folders', label: 'Folders', all: FolderView, one: FolderView, needsSongs: true, isOffered: () => !isGuest() },
  { id: 'playlists', label: t('Playlists'), all: Playlists, one: PlaylistView },
  { id: 'radios', label: 'Radios', all: Radios, one: Radios, isOffered: isStaff },
];

const addMusic = () => go('settings', 'music');

/** @param {{ sections: ReturnType<typeof allSections>, current: string }} props */
function Summary({ sections, current }) {
  const { songs, scanning, revision } = state.site.library;
  const summary = useJson(get('library'), revision).value;
  const unavailable = isGuest() ? 0 : (summary?.unavailable ?? 0);
  /** @type {Record<string, number | undefined>} */
  const tagged = { genres: summary?.genres, years: summary?.years };
  const shown = sections.filter(({ id, needsTags }) => !needsTags || id === current || tagged[id]);
  const [choice, name] = [{ folder: '' }, 'All songs'];
  const extras = () => item('repeat', 'Check the folders for changes', rescan);
  return html`<header class="title">
      <h1>${t('Library')}</h1><small>${songs > 0 && songCount(songs)}</small>
      ${
        songs > 0 &&
        isStaff() && [
          iconButton('add', 'Add music', addMusic),
          iconButton('shuffle', 'Shuffle the whole library', () => play(choice, name, { shuffle: true })),
        ]
      }
      ${songs > 0 && menuButton({ choice, name, details: songCount(songs), extras })}
    </header>
    ${scanning && html`<p class="note" role="status">${t('Scanning the folders. More songs may appear.')}</p>`}
    ${unavailable > 0 && html`<p class="note">${digits(unavailable)} of these songs cannot play while their computer or disk is away.</p>`}
    <nav class="switch sections" aria-label=${t('Library')}>
      ${shown.map(
        ({ id, label }) => html`<a key=${id} href=${linkTo('library', id)} aria-current=${id === current ? 'page' : null}>${label}</a>`,
      )}
    </nav>`;
}

const noSongs = () => [
  empty(
    'library',
    t('The library is empty'),
    isStaff()
      ? 'Add files from this device, or name your music folder when you set up lanradio on the computer that has it.'
      : t('Nobody has added any music yet.'),
  ),
  html`<div class="tools centred">
    ${isStaff() ? button('add', 'Add music', addMusic, { class: 'filled' }) : state.mayUpload && uploadButton(true)}
  </div>`,
];

export function Library() {
  const [, id, name] = state.route;
  const sections = allSections().filter(section => section.isOffered?.() ?? true);
  const section = sections.find(section => section.id === id) ?? sections[0];
  const { songs, scanning } = state.site.library;
  if (state.site === EMPTY_SITE) return html`<p class="hint pending">${t('Loading…')}</p>`;
  if (name && section.id === id) return html`<${section.one} key=${name} name=${name} />`;
  return html`<${Summary} sections=${sections} current=${section.id} />
    ${section.needsSongs && !songs ? !scanning && noSongs() : html`<${section.all} />`}`;
}
