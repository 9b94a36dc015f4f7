// The settings of one room: its name and its tone, and the device, channel and delay of each of its loudspeakers.

/** @import { BodyOf } from '../../model/request-types.js' */
/** @import { Room, Site, Speaker } from '../../model/types.js' */

import { problemsOfRoom } from '../../model/problems.js';
import { get } from '../../model/requests.js';
import { offlineSpeakers, roomOf } from '../../model/rooms.js';
import { mayReplace, renameRoom, separate, setChannel, setDelay, setDevice, setTone, testSound } from '../../model/settings/site.js';
import { state } from '../../model/store.js';
import { dotted } from '../../model/text.js';
import { html, useState } from '../../vendor.js';
import { input, NOT_BLANK, select, useFields } from '../fields.js';
import { useJson } from '../loading.js';
import { button, empty, iconButton } from '../parts.js';
import { problemNotes } from '../problems.js';
import { askToRemove, removalLabel } from '../removal.js';
import { Form, openSheet, openSheetOf } from '../sheet.js';
import { ask, group, setting } from './rows.js';

/** @type {[BodyOf<'site/channel'>['channel'], string][]} */
const CHANNELS = [
  ['stereo', 'Stereo'],
  ['mono', 'Mono'],
  ['left', 'Left side only'],
  ['right', 'Right side only'],
];

/** As many digits of a speaker's id as `lanradio rooms` shows. */
const ID_DIGITS = 8;

/** @param {number} db */
const decibels = db => `${db > 0 ? '+' : db < 0 ? '−' : ''}${Math.abs(db)} dB`;
/** The choices for bass and treble, from +10 dB down to −10 dB. */
const TONES = Array.from({ length: 21 }, (_, index) => [String(10 - index), decibels(10 - index)]);

/** @type {Record<string, string>} */
const DELIVERIES = { multicast: 'gets the shared stream', unicast: 'gets a stream of its own (unicast)' };

/**
 * The value of a setting that the box's own flag or settings file decides.
 * @param {unknown} value
 */
const fixedAt = value => dotted(value, 'Set on the computer itself');

/**
 * @param {Room} room
 * @param {'bass' | 'treble'} name
 * @param {string} title
 */
function tone(room, name, title) {
  const fixed = room.speakers.find(speaker => speaker.fixed.includes(name));
  const db = (fixed ?? room.speakers.find(speaker => speaker.online) ?? room.speakers[0])[`${name}_db`] ?? 0;
  return fixed ? setting(title, fixedAt(decibels(db))) : select(title, String(db), db => setTone(room, name, Number(db)), name, TONES);
}

/** @param {Room} room */
const toneGroup = room =>
  group('Tone', [
    tone(room, 'bass', 'Bass'),
    tone(room, 'treble', 'Treble'),
    room.speakers.some(speaker => speaker.bass_db > 0 || speaker.treble_db > 0) &&
      html`<p class="note">A boost makes the rest of the sound quieter, so that nothing distorts.</p>`,
  ]);

/**
 * @param {Speaker} speaker
 * @param {string} chosen
 */
function chooseChannel(speaker, chosen) {
  const option = CHANNELS.find(([channel]) => channel === chosen);
  if (option) setChannel(speaker, option[0]);
}

/** @param {{ speaker: Speaker }} props */
function Device({ speaker }) {
  const { value, error, reload } = useJson(get('site/devices', { room: speaker.id }), speaker.device);
  const isFixed = value?.fixed ?? speaker.fixed.includes('device');
  const devices = value?.devices ?? [];
  const options = [['', 'The computer’s default'], ...devices.map(({ id, name }) => [id, name])];
  const chosen = speaker.device ?? '';
  if (!options.some(([id]) => id === chosen)) options.push([chosen, value ? `${chosen} (not plugged in)` : chosen]);
  const name = options.find(([id]) => id && id === value?.chosen)?.[1];
  return html`${
    isFixed
      ? setting('Sound device', fixedAt(name ?? value?.chosen))
      : select('Sound device', chosen, device => setDevice(speaker, device || null), 'device', options)
  }
    ${error && html`<p class="problem" role="alert">${error}</p>`}
    <div class="tools">
      ${button('loud', 'Play a test sound', () => testSound(speaker))}${!isFixed && iconButton('repeat', 'Look for devices again', reload)}
    </div>`;
}

/**
 * @param {Room} room
 * @param {Speaker} speaker
 */
function removal(room, speaker) {
  if (speaker.online) return setting(removalLabel(room), 'To remove it, first switch its computer off.');
  return setting(removalLabel(room), 'Its music folders stay in the library', () => askToRemove(room, speaker));
}

/**
 * @param {Room} room
 * @param {Speaker} speaker
 * @param {number} index
 */
function speakerGroup(room, speaker, index) {
  const { channel, delay_ms: delayMs, fixed } = speaker;
  const isPair = room.speakers.length > 1;
  const askDelay = () =>
    ask('Delay', {
      label: 'Delay, in milliseconds',
      value: site => site.rooms.flatMap(room => room.speakers).find(({ id }) => id === speaker.id)?.delay_ms ?? 0,
      field: { type: 'number', min: -5000, max: 5000, step: 'any', required: true },
      help: 'If this room is ahead of the others, raise the number. If it lags behind them, lower it, also below zero.',
      save: (text, revision) => setDelay(speaker, Number(text), revision),
    });
  const delivery = state.peers.find(peer => peer.name === room.name)?.delivery;
  const computer = speaker.online
    ? dotted(`lanradio ${speaker.version}`, speaker.address, !isPair && DELIVERIES[delivery ?? ''])
    : 'Offline';
  return group(isPair ? `Loudspeaker ${index + 1}` : 'Loudspeaker', [
    speaker.online && html`<${Device} key=${speaker.id} speaker=${speaker} />`,
    fixed.includes('channel')
      ? setting('Stereo or mono', fixedAt(CHANNELS.find(([id]) => id === channel)?.[1]))
      : select('Stereo or mono', channel ?? 'stereo', channel => chooseChannel(speaker, channel), 'channel', CHANNELS),
    fixed.includes('delay') ? setting('Delay', fixedAt(`${delayMs} ms`)) : setting('Delay', `${delayMs} ms`, askDelay),
    setting('Computer', computer),
    isPair && !fixed.includes('name') && setting('Make it a room of its own', '', () => separate(speaker)),
    removal(room, speaker),
  ]);
}

/** @param {{ room: Room, revision: number, name?: string }} props `name` is the one that the form suggests. */
function NameForm({ room, revision, name }) {
  const [shown, setShown] = useState(room);
  const [{ text }, set] = useFields({ text: name ?? shown.name });
  const offered = state.site.rooms.filter(other => mayReplace(shown, other));
  const chips = offered.map(({ name }) => button(null, name, () => set({ text: name }), { key: name, 'aria-pressed': name === text }));
  const submit = (/** @type {number} */ revision) => text === shown.name || renameRoom(shown, text.trim(), revision);
  const reload = (/** @type {Site} */ site) => {
    const present = site.rooms.find(other => other.speakers.some(({ id }) => id === room.id));
    if (present) setShown(present);
    return present?.name;
  };
  return html`<${Form} verb="Save" submit=${submit} revision=${revision} reload=${reload}>
    ${input('Name of the room', text, text => set({ text }), { name: 'value', autofocus: true, ...NOT_BLANK })}
    ${chips.length > 0 && html`<fieldset><legend>Or replace an offline room</legend><div class="chips">${chips}</div></fieldset>`}
    <small>Two running computers with the same name form one room, such as a stereo pair.</small>
  <//>`;
}

/**
 * What tells apart two new computers with one host name.
 * @param {Room} room
 */
const computerOf = ({ speakers: [{ address, id }] }) => dotted(address, `id ${id.slice(0, ID_DIGITS)}`);

/** @param {Room} room */
function replacementNote(room) {
  const offline = offlineSpeakers(room).length;
  if (!offline) return null;
  const text =
    offline > 1
      ? 'To replace the offline computers and keep their settings, first make each a room of its own. Then give the new ones those names.'
      : `To replace the offline computer and keep its settings, set up a new one and name it “${room.name}”.`;
  const successors = state.site.rooms.filter(other => mayReplace(other, room));
  const replace = (/** @type {Room} */ other) => () =>
    openSheetOf(
      () => roomOf(room.id),
      ({ name }) => ({
        title: `Replace ${name} with ${other.name}`,
        details: `“${other.name}” (${computerOf(other)}) will be called “${name}”.`,
        content: html`<${NameForm} key=${name} room=${other} revision=${state.site.revision} name=${name} />`,
      }),
    );
  return html`<p id="replacing" class="note words">${text}</p>
    ${
      successors.length > 0 &&
      group(
        'Or use a running computer',
        successors.map(other => setting(`Replace with ${other.name}`, computerOf(other), replace(other))),
      )
    }`;
}

export function RoomSettings() {
  const room = roomOf(state.route[2]);
  if (!room) return html`<h1 class="unseen">Room</h1>${empty('room', 'This room is gone', 'It has been removed, or its computer is off.')}`;
  const askName = () => openSheet('Name', '', () => html`<${NameForm} room=${room} revision=${state.site.revision} />`);
  const isNameFixed = room.speakers.some(speaker => speaker.fixed.includes('name'));
  return html`<header class="title"><h1>${room.name}</h1></header>
    ${problemNotes(problemsOfRoom(room))}
    ${replacementNote(room)}
    ${group('Room', isNameFixed ? setting('Name', fixedAt(room.name)) : setting('Name', room.name, askName))}
    ${room.speakers.map((speaker, index) => speakerGroup(room, speaker, index))}
    ${toneGroup(room)}`;
}
