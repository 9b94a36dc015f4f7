// The form that adds or changes a rule. Days and times that its fields cannot express are edited as text.

/** @import { Rule, RuleFields, Schedule } from '../../model/timetable/types.js' */
/** @import { When } from '../../model/timetable/when.js' */

import { stationLabel } from '../../model/stations.js';
import { state } from '../../model/store.js';
import { isSameName } from '../../model/text.js';
import { addRule, changeRule, fieldsOf } from '../../model/timetable/schedule.js';
import { ANY, formatWhen, parseWhen, typeName } from '../../model/timetable/when.js';
import { html } from '../../vendor.js';
import { button } from '../parts.js';
import { Form, openSheet } from '../sheet.js';
import { checkbox, chip, chipGroup, dateRange, input, select, SoundField, useFields, weekdayChips } from './fields.js';

/**
 * `text` takes the place of the fields of `When` unless it is null.
 * @typedef {When & { text: string | null, repeats: boolean, kind: keyof KINDS, sound: string, music: string, isTyped: boolean,
 *   shuffle: boolean, percent: string, rooms: string[], station: string | null, label: string }} Draft
 * @typedef {(changes: Partial<Draft>) => void} Setter
 */

const KINDS = { announce: 'Bell', play: 'Music', volume: 'Volume' };
/** Choices in lists that are not names. No name has a control character. */
const [DATES, TYPED, NO_STATION] = ['\tdates', '\ttyped', '\tnone'];

/** A new rule starts as the last one that was added, because a school enters many that differ only in their time. @type {RuleFields} */
let template = { when: 'mon-fri 08:00', announce: 'bell', play: null, volume: null, shuffle: false, rooms: [], station: null, label: '', enabled: true };

const savedMusic = () => [...new Set([...state.site.playlists, ...state.site.radios].map(({ name }) => name))];

/**
 * @param {RuleFields} rule
 * @returns {Draft}
 */
function draftOf({ when, announce, play, volume, shuffle, rooms, station, label }) {
  const fields = parseWhen(when);
  const music = play ?? savedMusic()[0] ?? '';
  return {
    .../** @type {When} */ (fields ?? parseWhen('daily 08:00')), text: fields ? null : when, repeats: Boolean(fields?.every),
    kind: announce !== null ? 'announce' : play !== null ? 'play' : 'volume',
    sound: announce ?? 'bell', music, isTyped: !savedMusic().includes(music), shuffle, percent: String(volume ?? 50), rooms, station, label,
  };
}

/**
 * Leaves out the times that the form hides for this kind of rule.
 * @param {Draft} draft
 */
function whenOf(draft) {
  const repeats = draft.kind === 'announce' && draft.repeats;
  return draft.text ?? formatWhen({ ...draft, end: draft.kind === 'announce' && !repeats ? '' : draft.end, every: repeats ? draft.every : '' });
}

/**
 * @param {Draft} draft
 * @param {boolean} enabled
 * @returns {RuleFields}
 */
function ruleOf(draft, enabled) {
  const { kind, station } = draft;
  if (draft.text === null && !draft.hasDates && !draft.weekdays.length) throw new Error('Choose at least one weekday.');
  return {
    when: whenOf(draft), station, label: draft.label.trim(), enabled,
    announce: kind === 'announce' ? draft.sound : null,
    play: kind === 'play' ? draft.music.trim() : null,
    volume: kind === 'volume' ? Number(draft.percent) : null,
    shuffle: kind === 'play' && draft.shuffle,
    rooms: kind === 'play' ? [] : draft.rooms,
  };
}

/**
 * @param {Draft} draft
 * @param {Setter} set
 * @param {boolean} hasSeconds
 */
function timeFields({ kind, start, end, every, repeats }, set, hasSeconds) {
  const time = { type: 'time', step: hasSeconds ? 1 : 60 };
  const isBell = kind === 'announce';
  return html`<div class="pair">
      ${input(isBell && !repeats ? 'Time' : 'From', start, start => set({ start }), { ...time, name: 'start', required: true })}
      ${isBell ? checkbox('At intervals', repeats, repeats => set({ repeats })) : input('Until (optional)', end, end => set({ end }), { ...time, name: 'end' })}
    </div>
    ${isBell && repeats && html`<div class="pair">
      ${input('Until', end, end => set({ end }), { ...time, name: 'end', required: true })}
      ${input('Minutes between', every, every => set({ every }), { name: 'every', type: 'number', min: 1, max: 1440, required: true })}
    </div>`}`;
}

/**
 * @param {Draft} draft
 * @param {Setter} set
 * @param {string[]} types
 */
function dayFields(draft, set, types) {
  const special = types.filter(type => type !== 'normal').map(type => [type, `${typeName(type)}s`]);
  const options = [['', 'Normal days'], ...special, [ANY, 'Normal and special days'], [DATES, 'Certain dates']];
  const choose = (/** @type {string} */ type) => set(type === DATES ? { hasDates: true } : { hasDates: false, type });
  return [
    select('On', draft.hasDates ? DATES : draft.type, choose, 'type', options),
    draft.hasDates ? dateRange(draft, set) : weekdayChips(draft.weekdays, weekdays => set({ weekdays })),
  ];
}

/**
 * @param {Draft} draft
 * @param {Setter} set
 */
function musicFields({ music, isTyped, shuffle }, set) {
  const choose = (/** @type {string} */ music) => set(music === TYPED ? { isTyped: true, music: '' } : { isTyped: false, music });
  return [
    savedMusic().length > 0 && select('Music', isTyped ? TYPED : music, choose, 'music', [...savedMusic().map(name => [name]), [TYPED, 'Something else…']]),
    isTyped && input('Folder, artist, album or other words to find in the library', music, music => set({ music }), { name: 'words', required: true }),
    checkbox('Shuffle', shuffle, shuffle => set({ shuffle })),
  ];
}

/**
 * @param {Draft} draft
 * @param {Setter} set
 * @param {string[]} initialRooms They stay on offer even if the site has no such rooms.
 */
function placeFields({ kind, rooms, station }, set, initialRooms) {
  const known = state.site.rooms;
  const offered = [...initialRooms, ...known.map(room => room.name).filter(name => !initialRooms.some(other => isSameName(other, name)))];
  const roomChip = (/** @type {string} */ room) => chip(roomName(room), rooms.includes(room), () =>
    set({ rooms: rooms.includes(room) ? rooms.filter(other => other !== room) : [...rooms, room], station: null }));
  const names = [...new Set(['', ...state.site.stations.map(({ name }) => name ?? '')])].map(name => [name, stationLabel(name)]);
  const hasChoice = names.length > 1 || station !== null;
  if (kind === 'play') return hasChoice && select('Station', station ?? '', station => set({ station }), 'station', names);
  const choose = (/** @type {string} */ name) => set({ station: name === NO_STATION ? null : name });
  return [
    chipGroup('Rooms', [chip('All', !rooms.length, () => set({ rooms: [] })), [...new Set([...offered, ...rooms])].map(roomChip)]),
    hasChoice && !rooms.length && select('Only rooms on the station', station ?? NO_STATION, choose, 'station', [[NO_STATION, 'Any station'], ...names]),
  ];
}

/**
 * A rule can name a room by the id of a speaker.
 * @param {string} room
 */
export const roomName = room => state.site.rooms.find(({ speakers }) => speakers.some(({ id }) => id === room))?.name ?? room;

/** @param {{ schedule: Schedule, initial: RuleFields, save: (fields: RuleFields) => unknown }} props */
function RuleForm({ schedule, initial, save }) {
  const [draft, set] = useFields(draftOf(initial));
  const { kind, text } = draft;
  const kinds = /** @type {(keyof KINDS)[]} */ (Object.keys(KINDS));
  return html`<${Form} class="long" verb="Save" submit=${() => save(ruleOf(draft, initial.enabled))}>
    ${chipGroup('What', kinds.map(other => chip(KINDS[other], kind === other, () => set({ kind: other }))), 'even')}
    ${text === null ? [timeFields(draft, set, /:\d\d:/.test(initial.when)), dayFields(draft, set, schedule.day_types)]
      : input('Days and times, such as “sat 10:00-18:00 every 90s”', text, text => set({ text }), { name: 'when', required: true, autocapitalize: 'off' })}
    ${kind === 'announce' && html`<${SoundField} sounds=${schedule.sounds} value=${draft.sound} set=${(/** @type {string} */ sound) => set({ sound })} />`}
    ${kind === 'play' && musicFields(draft, set)}
    ${kind === 'volume' && input('Volume, in per cent', draft.percent, percent => set({ percent }),
      { name: 'volume', type: 'number', min: 0, max: Math.max(100, initial.volume ?? 0), required: true })}
    ${placeFields(draft, set, initial.rooms)}
    ${input('Name (optional)', draft.label, label => set({ label }), { name: 'label', placeholder: kind === 'announce' ? 'Period 1' : '' })}
    ${text === null && button(null, 'Type the days and times instead', () => set({ text: whenOf(draft) }), { class: 'plain' })}
  <//>`;
}

/**
 * @param {Schedule} schedule
 * @param {Rule} [original] A rule to copy.
 */
export function openNewRule(schedule, original) {
  const initial = original ? { ...fieldsOf(original), enabled: true } : template;
  const save = async (/** @type {RuleFields} */ fields) => {
    await addRule(fields);
    template = { ...fields, label: '' };
    return true;
  };
  openSheet('New rule', '', () => html`<${RuleForm} schedule=${schedule} initial=${initial} save=${save} />`);
}

/**
 * @param {Schedule} schedule
 * @param {Rule} rule
 */
export const openRule = (schedule, rule) => openSheet('Edit the rule', '', () =>
  html`<${RuleForm} schedule=${schedule} initial=${rule} save=${(/** @type {RuleFields} */ fields) => changeRule(rule, fields)} />`);
