// Commands for the settings of the site and its rooms, and for backups.
//
// The commands of forms throw, so that the form can show the error beside what was typed. The others show it as a message.

/** @import { Room, Site, Song, Speaker } from '../types.js' */

import { randomId } from '../browser.js';
import { command } from '../commands.js';
import { download, upload } from '../files.js';
import { call } from '../node.js';
import { notify } from '../store.js';
import { titleOf } from '../text.js';

/**
 * Sends the command of a form.
 * @param {string} name
 * @param {object} body
 * @param {string} message
 */
async function submit(name, body, message) {
  await call(`site/${name}`, { ...body, id: randomId() });
  notify(message);
  return true;
}

/** @param {string} name Empty for none. */
export const setName = name => submit('name', name ? { name } : {}, name ? `The building is called ${name}` : 'Removed the name');

/** @param {number | null} percent */
export const setVolumeLimit = percent => percent === null
  ? submit('max-volume', {}, 'Removed the volume limit') : submit('max-volume', { percent }, `The volume limit is ${percent} %`);

/** @param {number} limit */
export const setWishLimit = limit => submit('wish-limit', { limit }, 'Saved the wish limit');

/**
 * @param {boolean} on
 * @param {boolean} uploads
 */
export const setGuests = (on, uploads) => command('site/guests', on ? { on, uploads } : { on }, {
  apply: (/** @type {Site} */ site) => {
    const differs = site.guests !== on || on && site.guest_uploads !== uploads;
    Object.assign(site, { guests: on, guest_uploads: uploads });
    return differs;
  },
});

/** @param {boolean} on */
export const setUnicast = on => command('site/unicast', { on }, {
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
const wholeRoom = room => room.speakers.length > 1 ? room.name : room.id;

/**
 * @param {Room} room
 * @param {string} name
 */
export const renameRoom = (room, name) => submit('rename', { room: wholeRoom(room), name }, `Renamed to ${name}`);

/**
 * Takes a speaker out of its room, by naming it after its computer again.
 * @param {Speaker} speaker
 */
export async function separate({ id }) {
  if (await command('site/rename', { room: id })) notify('The loudspeaker is now a room of its own');
}

/**
 * @param {Speaker} speaker
 * @param {number} delay_ms
 */
export const setDelay = ({ id }, delay_ms) => submit('delay', { room: id, delay_ms }, `The delay is ${delay_ms} ms`);

/**
 * The expected effect of a command that sets a field of some speakers.
 * @param {string[]} ids
 * @param {keyof Speaker} field
 * @param {unknown} value
 */
const withField = (ids, field, value) => (/** @type {Site} */ site) => {
  const differs = site.rooms.some(room => room.speakers.some(speaker => ids.includes(speaker.id) && speaker[field] !== value));
  site.rooms = site.rooms.map(room => ({ ...room, speakers: room.speakers.map(speaker => ids.includes(speaker.id) ? { ...speaker, [field]: value } : speaker) }));
  return differs;
};

/**
 * Sets the bass or the treble of all speakers of a room.
 * @param {Room} room
 * @param {'bass' | 'treble'} setting
 * @param {number} db
 */
export const setTone = (room, setting, db) => command(`site/${setting}`, { room: wholeRoom(room), [`${setting}_db`]: db }, {
  lane: room.id,
  apply: withField(room.speakers.map(({ id }) => id), `${setting}_db`, db),
});

/**
 * Sets a speaker's channel or device. A device of null is the default one.
 * @param {Speaker} speaker
 * @param {'channel' | 'device'} setting
 * @param {string | null} value
 */
export const setOutput = ({ id }, setting, value) => command(`site/${setting}`, { room: id, [setting]: value ?? undefined }, {
  lane: id,
  apply: withField([id], setting, value),
});

/**
 * It shares a lane with the choice of the device, and so plays on the new one.
 * @param {Speaker} speaker
 */
export async function testSound({ id }) {
  if (await command('site/test-sound', { room: id }, { lane: id })) notify('Sent a chime. If you did not hear it, choose another device or turn the room up.');
}

/**
 * @param {Speaker} speaker
 * @param {string} name
 */
export async function removeSpeaker({ id }, name) {
  const isDone = Boolean(await command('site/remove', { room: id }));
  if (isDone) notify(`Removed ${name}`);
  return isDone;
}

/** @param {Song} song */
export async function deleteUpload(song) {
  if (await command('library/uploads/remove', { song: song.id })) notify(`Deleted “${titleOf(song)}”`);
}

export const backUp = () => download('site/export', `lanradio-${new Date().toISOString().slice(0, 10)}.json`);

/** @param {File} file */
export async function restore(file) {
  await upload('site/import', file);
  notify('Restored the backup');
  return true;
}
