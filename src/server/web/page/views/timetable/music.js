// The choice of a rule's music from the library: a playlist, a radio, or a folder with a further list for each level below it.
//
// A rule stores a name, and only these three kinds have names that identify them. An album is its folder, or a playlist.

/** @import { Folder } from '../../model/types.js' */

import { state } from '../../model/store.js';
import { isSameName } from '../../model/text.js';
import { ALL_SONGS } from '../../model/timetable/schedule.js';
import { html } from '../../vendor.js';
import { select } from '../fields.js';
import { useJson } from '../loading.js';
import { withValue } from '../parts.js';

/** The most that the API lists at once. */
const MOST_FOLDERS = 1000;

/** @param {string} name */
const isSaved = name => [...state.site.playlists, ...state.site.radios].some(saved => isSameName(saved.name, name));

/**
 * What a rule calls a folder. The node takes a name as that of a playlist or radio first, and a slash makes it a folder's.
 * @param {Folder} folder
 */
const musicOf = ({ path }) => isSaved(path) ? `${path}/` : path;

/**
 * @param {string} path
 * @returns {Folder[]}
 */
function useFolders(path) {
  const request = `library/folders?path=${encodeURIComponent(path)}&limit=${MOST_FOLDERS}`;
  const { key, value } = useJson(request, state.site.library.revision);
  return key === request && value?.folders || [];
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
  return folders.length > 0 && [
    select(`In ${folder.name}`, inner ? musicOf(inner) : value, set, 'subfolder', options),
    inner && html`<${Subfolders} folder=${inner} value=${value} set=${set} />`,
  ];
}

/** @param {{ value: string, set: (music: string) => unknown }} props */
export function MusicField({ value, set }) {
  const { playlists, radios, library } = state.site;
  const folders = useFolders('');
  const top = isSaved(value) ? undefined : folderWith(folders, value);
  const groups = {
    Folders: [...library.songs ? [[ALL_SONGS, 'All songs']] : [], ...folders.map(folder => [musicOf(folder), folder.name])],
    Playlists: playlists.map(({ name }) => [name, name]),
    Radios: radios.map(({ name }) => [name, name]),
  };
  const chosen = top ? musicOf(top) : value;
  const isListed = Object.values(groups).flat().some(([known]) => known === chosen);
  return html`<label>Music<select name="music" required value=${chosen} onChange=${withValue(set)}>
      ${!isListed && html`<option value=${chosen}>${chosen || 'Choose…'}</option>`}
      ${Object.entries(groups).map(([label, options]) => options.length > 0 && html`<optgroup key=${label} label=${label}>
        ${options.map(([value, text]) => html`<option key=${value} value=${value}>${text}</option>`)}
      </optgroup>`)}
    </select></label>
    ${top && html`<${Subfolders} folder=${top} value=${value} set=${set} />`}
    <small>For an album or an artist without a folder of its own, first add it to a playlist in the library.</small>`;
}
