// The Library tab: its sections, and notes about the state of the library.

import { enqueue, rescan } from '../model/library.js';
import { linkTo } from '../model/route.js';
import { EMPTY_SITE, isStaff, mayAdd, state } from '../model/store.js';
import { count, digits } from '../model/text.js';
import { html } from '../vendor.js';
import { Albums, AlbumView, Artists, ArtistView, FolderView } from './browse.js';
import { useJson } from './loading.js';
import { empty, iconButton } from './parts.js';
import { menuButton } from './play-menu.js';
import { uploadButton } from './playing.js';
import { Playlists, PlaylistView, Radios } from './saved.js';
import { item } from './sheet.js';

/** `all` is the section's list, and `one` the view of one of its items. */
const SECTIONS = [
  { id: 'albums', label: 'Albums', all: Albums, one: AlbumView, needsSongs: true },
  { id: 'artists', label: 'Artists', all: Artists, one: ArtistView, needsSongs: true },
  { id: 'folders', label: 'Folders', all: FolderView, one: FolderView, needsSongs: true },
  { id: 'playlists', label: 'Playlists', all: Playlists, one: PlaylistView },
  { id: 'radios', label: 'Radios', all: Radios, one: Radios, isForStaff: true },
];

function Summary() {
  const { songs, scanning, revision } = state.site.library;
  const unavailable = useJson('library', revision).value?.unavailable;
  const [choice, name] = [{ folder: '' }, 'All songs'];
  const extras = () => item('repeat', 'Check the folders for changes', rescan);
  return html`<header class="title">
      <h1>Library</h1><small>${songs > 0 && count(songs, 'song')}</small>
      ${songs > 0 && isStaff() && iconButton('shuffle', 'Shuffle the whole library', () => enqueue(choice, name, 'now', true))}
      ${songs > 0 && menuButton({ choice, name, details: count(songs, 'song'), extras })}
    </header>
    ${scanning && html`<p class="note" role="status">Scanning the folders. More songs may appear.</p>`}
    ${unavailable > 0 && html`<p class="note">${digits(unavailable)} of these songs cannot play while their computer or disk is away.</p>`}`;
}

const noSongs = () => [
  empty('library', 'The library is empty', isStaff()
    ? html`On a computer that has your music, run <code>lanradio listen --library FOLDER</code> or <code>lanradio send FOLDER</code>.`
    : 'Nobody has added any music yet.'),
  mayAdd() && html`<div class="tools centred">${uploadButton()}</div>`,
];

export function Library() {
  const [, id, name] = state.route;
  const sections = SECTIONS.filter(({ isForStaff }) => isStaff() || !isForStaff);
  const section = sections.find(section => section.id === id) ?? sections[0];
  const { songs, scanning } = state.site.library;
  if (state.site === EMPTY_SITE) return html`<p class="hint pending">Loading…</p>`;
  if (name) return html`<${section.one} key=${name} name=${name} />`;
  return html`<${Summary} />
    <nav class="switch sections" aria-label="Library">
      ${sections.map(({ id, label }) => html`<a href=${linkTo('library', id)} aria-current=${id === section.id ? 'page' : null}>${label}</a>`)}
    </nav>
    ${section.needsSongs && !songs ? !scanning && noSongs() : html`<${section.all} />`}`;
}
