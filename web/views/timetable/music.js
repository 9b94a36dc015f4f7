// The choice of a rule's music: one list of everything that has a name, and for a folder a further list for each level below it.

/** @import { Folder } from '../../model/types.js' */

import { get } from '../../model/requests.js';
import { state } from '../../model/store.js';
import { isSameName } from '../../model/text.js';
import { ALL_SONGS } from '../../model/timetable/schedule.js';
import { html, useState } from '../../vendor.js';
import { input, select } from '../fields.js';
import { useJson } from '../loading.js';
import { withValue } from '../parts.js';

/**
 * @typedef {{ name: string, kind?: string }} Music Without a kind, the node works out what the name means.
 * @typedef {{ value: string, text: string, music: Music }} Option
 */

/** The most that the API lists at once. A search finds the others. */
const MOST_LISTED = 1000;
const MOST_SONGS = 20;

/** @param {string} name */
const isSaved = name => [...state.site.playlists, ...state.site.radios].some(saved => isSameName(saved.name, name));

/**
 * What a rule calls a folder. An older node takes a name as that of a playlist or radio first, and a slash makes it a folder's.
 * @param {Folder} folder
 */
const musicOf = ({ path }) => (isSaved(path) ? `${path}/` : path);

/**
 * @param {string} path
 * @returns {Folder[]}
 */
function useFolders(path) {
  const request = get('library/folders', { path, limit: MOST_LISTED });
  const { key, value } = useJson(request, state.site.library.revision);
  return (key === request.path && value?.folders) || [];
}

/**
 * The one of `folders` that is, or contains, the music.
 * @param {Folder[]} folders
 * @param {string} music
 */
const folderWith = (folders, music) => folders.find(({ path }) => `${music}/`.startsWith(`${path}/`));

/** @param {{ folder: Folder, value: string, set: (music: string) => unknown }} props */
function Subfolders({ folder, value, set }) {
  const folders = useFolders(folder.path);
  const inner = folderWith(folders, value);
  const options = [[musicOf(folder), 'Everything'], ...folders.map(child => [musicOf(child), child.name])];
  return (
    folders.length > 0 && [
      select(`In ${folder.name}`, inner ? musicOf(inner) : value, set, 'subfolder', options),
      inner && html`<${Subfolders} folder=${inner} value=${value} set=${set} />`,
    ]
  );
}

/**
 * The option for something other than a folder.
 * @param {string} kind
 * @param {string} name
 * @returns {Option}
 */
const option = (kind, name) => ({ value: `${kind}:${name}`, text: name, music: { name, kind } });

/**
 * @param {string} name
 * @param {string} text
 * @returns {Option}
 */
const folderOption = (name, text) => ({ value: name, text, music: { name, kind: 'folder' } });

/**
 * Albums and songs often share a title.
 * @param {{ title: string, artist: string }} item
 */
const credited = ({ title, artist }) => (artist ? `${title} by ${artist}` : title);

/**
 * Each decade that has songs, followed by its years.
 * @param {{ year: number }[]} years
 */
const withDecades = years => [...new Set(years.flatMap(({ year }) => [`${year - (year % 10)}s`, String(year)]))];

/**
 * The options by heading. With `words`, the albums, artists, genres and songs are those that a search finds.
 * @param {Folder[]} folders
 * @param {string} words
 * @returns {Record<string, Option[]>}
 */
function useGroups(folders, words) {
  const { playlists: saved, radios, library } = state.site;
  const version = JSON.stringify([saved.map(({ name }) => name), library.revision]);
  const range = { limit: MOST_LISTED };
  const listed = useJson(get('playlists', range), version).value;
  const playlists = listed && 'playlists' in listed ? listed.playlists : saved;
  const found = useJson(words ? get('library/search', { q: words, limit: MOST_SONGS }) : null, library.revision).value;
  const all = {
    albums: useJson(get('library/albums', range), library.revision).value?.albums,
    artists: useJson(get('library/artists', range), library.revision).value?.artists,
    genres: useJson(get('library/genres', range), library.revision).value?.genres,
    songs: [],
  };
  const years = useJson(get('library/years', range), library.revision).value?.years ?? [];
  const { albums = [], artists = [], genres = [], songs = [] } = words && found ? found : all;
  const byName = (/** @type {string} */ kind, /** @type {{ name: string }[]} */ items) => items.map(({ name }) => option(kind, name));
  const byTitle = (/** @type {string} */ kind, /** @type {{ title: string, artist: string }[]} */ items) =>
    [...new Set(items.map(credited))].map(name => option(kind, name));
  const searched = { Albums: byTitle('album', albums), Artists: byName('artist', artists), Genres: byName('genre', genres) };
  return words
    ? { ...searched, Songs: byTitle('song', songs) }
    : {
        Folders: [
          ...(library.songs ? [folderOption(ALL_SONGS, 'All songs')] : []),
          ...folders.map(folder => folderOption(musicOf(folder), folder.name)),
        ],
        Playlists: byName('playlist', playlists),
        Radios: byName('radio', radios),
        Years: withDecades(years).map(name => option('year', name)),
        ...searched,
      };
}

/** @param {{ value: Music, set: (music: Music) => unknown }} props */
export function MusicField({ value: { name, kind }, set }) {
  const [words, setWords] = useState('');
  const folders = useFolders('');
  const groups = useGroups(folders, words.trim());
  const options = Object.values(groups).flat();
  const isFolder = kind ? kind === 'folder' : !isSaved(name);
  const top = isFolder ? folderWith(folders, name) : undefined;
  const chosen = top ? musicOf(top) : kind && !isFolder ? option(kind, name).value : name;
  const choose = (/** @type {string} */ value) => set(options.find(known => known.value === value)?.music ?? { name, kind });
  const chooseFolder = (/** @type {string} */ name) => set({ name, kind: 'folder' });
  return html`<label>Music<select name="music" required value=${chosen} onChange=${withValue(choose)}>
      ${
        !options.some(({ value }) => value === chosen) &&
        html`<option value=${chosen}>${kind ? `${name} (${kind})` : name || 'Choose…'}</option>`
      }
      ${Object.entries(groups).map(
        ([label, options]) =>
          options.length > 0 &&
          html`<optgroup key=${label} label=${label}>
            ${options.map(({ value, text }) => html`<option key=${value} value=${value}>${text}</option>`)}
          </optgroup>`,
      )}
    </select></label>
    ${top && html`<${Subfolders} folder=${top} value=${name} set=${chooseFolder} />`}
    ${
      state.site.library.songs > 0 &&
      input('Search for an album, artist, genre or song to choose above', words, setWords, {
        name: 'words',
        type: 'search',
        onKeyDown: ignoreEnter,
      })
    }`;
}

/**
 * Keeps Enter in a field from submitting the form.
 * @param {KeyboardEvent} event
 */
function ignoreEnter(event) {
  if (event.key === 'Enter') event.preventDefault();
}
