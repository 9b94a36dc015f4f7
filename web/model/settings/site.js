// Commands for the settings of the site and its rooms, and for backups.
//
// The commands of forms throw, so that the form can show the error beside what was typed. The others show it as a message.

/** @import { ApiRequest, BodyOf, CommandRoute, ResponseOf } from '../request-types.js' */
/** @import { Room, Site, Song, Speaker } from '../types.js' */

import { command } from '../commands.js';
import { download, upload } from '../files.js';
import { call } from '../node.js';
import { get, post, postFile, withId } from '../requests.js';
import { offlineSpeakers } from '../rooms.js';
import { notify, state } from '../store.js';
import { titleOf } from '../text.js';

/**
 * Sends the command of a form.
 * @param {ApiRequest<CommandRoute>} request
 * @param {string} message
 */
async function submit(request, message) {
  await call(withId(request));
  notify(message);
  return true;
}

/** @param {string} name Empty for none. */
export const setName = name =>
  submit(post('site/name', name ? { name } : {}), name ? `The building is called ${name}` : 'Removed the name');

/** @param {number | null} percent */
export const setVolumeLimit = percent =>
  percent === null
    ? submit(post('site/max-volume'), 'Removed the volume limit')
    : submit(post('site/max-volume', { percent }), `The volume limit is ${percent} %`);

/** @param {number} limit */
export const setWishLimit = limit => submit(post('site/wish-limit', { limit }), 'Saved the wish limit');

/** @param {string[]} networks */
export const setGuestNetworks = networks => submit(post('site/networks', { networks }), 'Saved the guest networks');

/**
 * @param {boolean} on
 * @param {boolean} uploads
 */
export const setGuests = (on, uploads) =>
  command(post('site/guests', on ? { on, uploads } : { on }), {
    apply: (/** @type {Site} */ site) => {
      const differs = site.guests !== on || (on && site.guest_uploads !== uploads);
      Object.assign(site, { guests: on, guest_uploads: uploads });
      return differs;
    },
  });

/** @param {boolean} on */
export const setUnicast = on =>
  command(post('site/unicast', { on }), {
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
 */
export const renameRoom = (room, name) => submit(post('site/rename', { room: wholeRoom(room), name }), `Renamed to ${name}`);

/**
 * The names under which a room's speaker would take the place of an offline one. This mirrors the node's rule for `site/rename`.
 * @param {Room} room
 */
export function replaceableBy({ id, speakers }) {
  if (speakers.length > 1 || !speakers[0].resident || !speakers[0].online) return [];
  return state.site.rooms.filter(other => other.id !== id && offlineSpeakers(other).length === 1).map(({ name }) => name);
}

/**
 * Takes a speaker out of its room, by naming it after its computer again.
 * @param {Speaker} speaker
 */
export async function separate({ id }) {
  if (await command(post('site/rename', { room: id }))) notify('The loudspeaker is now a room of its own');
}

/**
 * @param {Speaker} speaker
 * @param {number} delay_ms
 */
export const setDelay = ({ id }, delay_ms) => submit(post('site/delay', { room: id, delay_ms }), `The delay is ${delay_ms} ms`);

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
  return command(request, { lane: room.id, apply: withField(ids, `${setting}_db`, db) });
}

/**
 * @param {Speaker} speaker
 * @param {BodyOf<'site/channel'>['channel']} channel
 */
export const setChannel = ({ id }, channel) =>
  command(post('site/channel', { room: id, channel }), { lane: id, apply: withField([id], 'channel', channel) });

/**
 * @param {Speaker} speaker
 * @param {string | null} device Null for the default one.
 */
export const setDevice = ({ id }, device) =>
  command(post('site/device', { room: id, device: device ?? undefined }), { lane: id, apply: withField([id], 'device', device) });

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
  if (await command(post('library/uploads/remove', { song: song.id }))) notify(`Deleted “${titleOf(song)}”`);
}

/** Downloads a backup. Resolves to its notes on what it leaves out. */
export async function backUp() {
  const file = await download(get('site/export'), `lanradio-${new Date().toISOString().slice(0, 10)}.json`);
  if (!file) return [];
  /** @type {ResponseOf<'site/export'>} */
  const backup = JSON.parse(await file.text());
  return Object.values(backup.left_out ?? {}).map(({ note }) => String(note));
}

/**
 * Resolves to the node's notes on what is still missing.
 * @param {File} file
 */
export async function restore(file) {
  const { missing } = await upload(postFile('site/import', file));
  notify('Restored the backup');
  return missing;
}
