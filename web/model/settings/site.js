// Commands for the settings of the site and its rooms, and for backups.
//
// The commands of forms throw, so that the form can show the error beside what was typed. The others show it as a message.

/** @import { ApiRequest, BodyOf, EditRoute, ResponseOf } from '../request-types.js' */
/** @import { Room, Site, Song, Speaker } from '../types.js' */

import { command } from '../commands.js';
import { press, submit } from '../edits.js';
import { download, upload } from '../files.js';
import { sendAsking } from '../questions.js';
import { get, post, postFile } from '../requests.js';
import { offlineSpeakers } from '../rooms.js';
import { notify, state } from '../store.js';
import { titleOf } from '../text.js';
import { forgetUploads } from '../uploads.js';

/** @type {(name: string, revision: number) => Promise<boolean>} An empty name is none. */
export const setName = (name, revision) =>
  submit(post('site/name', name ? { name } : {}), name ? `The building is called ${name}` : 'Removed the name', revision);

/** @type {(percent: number | null, revision: number) => Promise<boolean>} */
export const setVolumeLimit = (percent, revision) =>
  percent === null
    ? submit(post('site/max-volume'), 'Removed the volume limit', revision)
    : submit(post('site/max-volume', { percent }), `The volume limit is ${percent} %`, revision);

/** @type {(seconds: number, revision: number) => Promise<boolean>} */
export const setCrossfade = (seconds, revision) =>
  submit(post('site/crossfade', { crossfade_ms: Math.round(seconds * 1000) }), 'Saved the crossfade', revision);

/** @type {(limit: number, revision: number) => Promise<boolean>} */
export const setWishLimit = (limit, revision) => submit(post('site/wish-limit', { limit }), 'Saved the wish limit', revision);

/** @type {(networks: string[], revision: number) => Promise<boolean>} */
export const setGuestNetworks = (networks, revision) => submit(post('site/networks', { networks }), 'Saved the guest networks', revision);

/**
 * Sends the edit of a switch or a list, which shows at once. While its last one is pending, the user has seen more than the site's revision.
 * @param {ApiRequest<EditRoute>} request
 * @param {{ lane?: string, apply: (site: Site) => boolean }} options
 */
function choose(request, options) {
  const isRepeated = state.pending.some(({ route }) => route === request.route);
  return press(request, 'Saved the setting', isRepeated ? undefined : state.site.revision, options);
}

/**
 * @param {boolean} on
 * @param {boolean} uploads
 */
export const setGuests = (on, uploads) =>
  choose(post('site/guests', on ? { on, uploads } : { on }), {
    apply: (/** @type {Site} */ site) => {
      const differs = site.guests !== on || (on && site.guest_uploads !== uploads);
      Object.assign(site, { guests: on, guest_uploads: uploads });
      return differs;
    },
  });

/** @param {boolean} on */
export const setUnicast = on =>
  choose(post('site/unicast', { on }), {
    apply: (/** @type {Site} */ site) => {
      const differs = site.unicast !== on;
      site.unicast = on;
      return differs;
    },
  });

/**
 * What a command calls a room. An id would mean only one speaker of a pair.
 * @param {Room} room
 */
const wholeRoom = room => (room.speakers.length > 1 ? room.name : room.id);

/**
 * @param {Room} room
 * @param {string} name
 * @param {number} revision
 */
export const renameRoom = (room, name, revision) =>
  submit(post('site/rename', { room: wholeRoom(room), name }), `Renamed to ${name}`, revision);

/**
 * Whether to suggest the computer of `room` in place of that of `other`. The node says what will really happen before it happens.
 * @type {(room: Room, other: Room) => boolean}
 */
export const mayReplace = ({ speakers }, other) =>
  speakers.length === 1 && speakers[0].resident && speakers[0].online && offlineSpeakers(other).length === 1;

/**
 * Takes a speaker out of its room, by naming it after its computer again.
 * @param {Speaker} speaker
 */
export const separate = ({ id }) =>
  press(post('site/rename', { room: id }), 'The loudspeaker is now a room of its own', state.site.revision);

/** @type {(speaker: Speaker, delay_ms: number, revision: number) => Promise<boolean>} */
export const setDelay = ({ id }, delay_ms, revision) =>
  submit(post('site/delay', { room: id, delay_ms }), `The delay is ${delay_ms} ms`, revision);

/**
 * The expected effect of a command that sets a field of some speakers.
 * @param {string[]} ids
 * @param {keyof Speaker} field
 * @param {unknown} value
 */
const withField = (ids, field, value) => (/** @type {Site} */ site) => {
  const differs = site.rooms.some(room => room.speakers.some(speaker => ids.includes(speaker.id) && speaker[field] !== value));
  site.rooms = site.rooms.map(room => ({
    ...room,
    speakers: room.speakers.map(speaker => (ids.includes(speaker.id) ? { ...speaker, [field]: value } : speaker)),
  }));
  return differs;
};

/**
 * Sets the bass or the treble of all speakers of a room.
 * @param {Room} room
 * @param {'bass' | 'treble'} setting
 * @param {number} db
 */
export function setTone(room, setting, db) {
  const target = { room: wholeRoom(room) };
  const request = setting === 'bass' ? post('site/bass', { ...target, bass_db: db }) : post('site/treble', { ...target, treble_db: db });
  const ids = room.speakers.map(({ id }) => id);
  return choose(request, { lane: room.id, apply: withField(ids, `${setting}_db`, db) });
}

/**
 * @param {Speaker} speaker
 * @param {BodyOf<'site/channel'>['channel']} channel
 */
export const setChannel = ({ id }, channel) =>
  choose(post('site/channel', { room: id, channel }), { lane: id, apply: withField([id], 'channel', channel) });

/**
 * @param {Speaker} speaker
 * @param {string | null} device Null for the default one.
 */
export const setDevice = ({ id }, device) =>
  choose(post('site/device', { room: id, device: device ?? undefined }), { lane: id, apply: withField([id], 'device', device) });

/**
 * It shares a lane with the choice of the device, and so plays on the new one.
 * @param {Speaker} speaker
 */
export async function testSound({ id }) {
  if (await command(post('site/test-sound', { room: id }), { lane: id }))
    notify('Sent a chime. If you did not hear it, choose another device or turn the room up.');
}

/** @param {Song} song */
export async function deleteUpload(song) {
  if (!(await command(post('library/uploads/remove', { song: song.id })))) return;
  forgetUploads(song.id);
  notify(`Deleted “${titleOf(song)}”`);
}

/** Downloads a backup. Resolves to its notes on what it leaves out. */
export async function backUp() {
  const file = await download(get('site/export'), `lanradio-${new Date().toISOString().slice(0, 10)}.json`);
  if (!file) return [];
  /** @type {ResponseOf<'site/export'>} */
  const backup = JSON.parse(await file.text());
  return Object.values(backup.left_out ?? {}).map(({ note }) => String(note));
}

/** @param {File} file */
export const restore = file => sendAsking(postFile('site/import', file, { ask_first: '' }), upload);
