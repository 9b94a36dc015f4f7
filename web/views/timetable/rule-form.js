// The form that adds or changes a rule. Days and times that its fields cannot express are edited as text.

/** @import { Rule, RuleFields, Schedule } from '../../model/timetable/types.js' */
/** @import { Music } from './music.js' */
/** @import { When } from '../../model/timetable/when.js' */

import { roomsOn, stationName } from '../../model/stations.js';
import { state } from '../../model/store.js';
import { count, isSameName } from '../../model/text.js';
import { fullDate } from '../../model/timetable/dates.js';
import { addRule, changeRule, dayTypesOf, fieldsOf, readSchedule } from '../../model/timetable/schedule.js';
import { ANY, capital, formatWhen, parseWhen, specialDates, typeName } from '../../model/timetable/when.js';
import { html, useState } from '../../vendor.js';
import { checkbox, input, select, useFields } from '../fields.js';
import { button } from '../parts.js';
import { Form, openSheet } from '../sheet.js';
import { chip, chipGroup, dateRange, SoundField, weekdayChips } from './fields.js';
import { MusicField } from './music.js';

/**
 * @typedef {'play' | 'volume' | 'announce'} Kind
 *
 * `text` takes the place of the fields of `When` unless it is null.
 * @typedef {When & { text: string | null, repeats: boolean, kind: Kind, sound: string, music: Music,
 *   shuffle: boolean, percent: string, musicPercent: string, ramp: string, rooms: string[], station: string | null, label: string }} Draft
 * @typedef {(changes: Partial<Draft>) => void} Setter
 */

/** @type {Kind[]} */
const KINDS = ['play', 'volume', 'announce'];
const MAX_VOLUME = 200;
const RAMPS = [['', 'As usual'], ['30s', '30 seconds'], ['1m', '1 minute'], ...[2, 5, 10, 30].map(n => [`${n}m`, `${n} minutes`])];
/** Choices in lists that are not names. No name has a control character. */
const [DATES, NO_STATION] = ['\tdates', '\tnone'];

/**
 * A new rule starts as the last one that was added, because a school enters many that differ only in their time.
 * @type {RuleFields | null}
 */
let template = null;

/**
 * What a new rule starts as until one has been added: a bell on school days, or else opening hours.
 * @param {Schedule} schedule
 * @returns {RuleFields}
 */
const firstTemplate = ({ words }) => ({
  volume: null,
  shuffle: false,
  rooms: [],
  station: null,
  label: '',
  enabled: true,
  ...(words.hasBells
    ? { when: 'mon-fri 08:00', announce: words.sound, play: null }
    : { when: 'daily 08:00-17:00', announce: null, play: '' }),
});

/**
 * @param {Schedule} schedule
 * @param {RuleFields} rule
 * @returns {Draft}
 */
function draftOf({ words }, { when, announce, play, play_kind, volume, ramp, shuffle, rooms, station, label }) {
  const fields = parseWhen(when);
  return {
    .../** @type {When} */ (fields ?? parseWhen('daily 08:00')),
    text: fields ? null : when,
    repeats: Boolean(fields?.every),
    kind: announce !== null ? 'announce' : play !== null ? 'play' : 'volume',
    sound: announce ?? words.sound,
    music: { name: play ?? '', kind: play_kind ?? undefined },
    shuffle,
    percent: String(volume ?? 50),
    musicPercent: play === null ? '' : String(volume ?? ''),
    ramp: ramp ?? '',
    rooms,
    station,
    label,
  };
}

/**
 * Leaves out the times that the form hides for this kind of rule.
 * @param {Draft} draft
 */
function whenOf(draft) {
  const repeats = draft.kind === 'announce' && draft.repeats;
  return (
    draft.text ?? formatWhen({ ...draft, end: draft.kind === 'announce' && !repeats ? '' : draft.end, every: repeats ? draft.every : '' })
  );
}

/**
 * @param {Draft} draft
 * @param {boolean} enabled
 * @returns {RuleFields}
 */
function ruleOf(draft, enabled) {
  const { kind, station } = draft;
  if (draft.text === null && !draft.hasDates && !draft.weekdays.length) throw new Error('Choose at least one weekday.');
  if (kind === 'play' && !draft.music.name) throw new Error('Choose the music from the list.');
  return {
    when: whenOf(draft),
    station,
    label: draft.label.trim(),
    enabled,
    announce: kind === 'announce' ? draft.sound : null,
    play: kind === 'play' ? draft.music.name : null,
    play_kind: kind === 'play' ? draft.music.kind : undefined,
    volume: kind === 'volume' ? Number(draft.percent) : kind === 'play' && draft.musicPercent ? Number(draft.musicPercent) : null,
    ramp: (kind !== 'announce' && draft.ramp) || undefined,
    shuffle: kind === 'play' && draft.shuffle,
    rooms: draft.rooms,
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
      ${
        isBell
          ? checkbox('At intervals', repeats, repeats => set({ repeats }))
          : input('Until (optional)', end, end => set({ end }), { ...time, name: 'end' })
      }
    </div>
    ${
      isBell &&
      repeats &&
      html`<div class="pair">
        ${input('Until', end, end => set({ end }), { ...time, name: 'end', required: true })}
        ${input('Minutes between', every, every => set({ every }), { name: 'every', type: 'number', min: 1, max: 1440, required: true })}
      </div>`
    }`;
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
 * Dates apply whatever their type, so music for a range would play on the days on which a café is closed.
 * @param {Draft} draft
 * @param {Setter} set
 * @param {Schedule} schedule
 */
function specialDayFields(draft, set, schedule) {
  if (!draft.hasDates) return null;
  const choice = checkbox('Only on normal days', draft.isNormalOnly, isNormalOnly => set({ isNormalOnly }));
  const dates = draft.kind === 'play' ? specialDates(draft, schedule.special_days) : [];
  if (!dates.length) return draft.isNormalOnly && choice;
  const effect = draft.isNormalOnly ? 'does not play' : 'also plays';
  const which = `${count(dates.length, 'special day')} among these dates${dates.length > 1 ? ', starting with' : ':'}`;
  return [choice, html`<p class="note" role="status">The music ${effect} on ${which} ${fullDate(dates[0])}.</p>`];
}

/**
 * @param {Draft} draft
 * @param {Setter} set
 * @param {string[]} initialRooms They stay on offer even if the site has no such rooms.
 */
function placeFields({ kind, rooms, station }, set, initialRooms) {
  const known = state.site.rooms;
  const offered = [...initialRooms, ...known.map(room => room.name).filter(name => !initialRooms.some(other => isSameName(other, name)))];
  const roomChip = (/** @type {string} */ room) =>
    chip(roomName(room), rooms.includes(room), () =>
      set({ rooms: rooms.includes(room) ? rooms.filter(other => other !== room) : [...rooms, room], station: null }),
    );
  // A station whose rooms all go back later is no place for a rule.
  const isPassing = (/** @type {string} */ name) => roomsOn(name).length > 0 && roomsOn(name).every(room => room.temporary);
  const lasting = state.site.stations.flatMap(({ name }) => (name && !isPassing(name) ? name : []));
  const names = ['', ...lasting].map(name => [name, stationName(name)]);
  const hasChoice = names.length > 1 || station !== null;
  const roomChips = [...new Set([...offered, ...rooms])].map(roomChip);
  if (kind === 'play') {
    return [
      chipGroup('Rooms', [chip('All on the station', !rooms.length, () => set({ rooms: [] })), roomChips]),
      hasChoice && !rooms.length && select('Station', station ?? '', station => set({ station }), 'station', names),
    ];
  }
  const choose = (/** @type {string} */ name) => set({ station: name === NO_STATION ? null : name });
  return [
    chipGroup('Rooms', [chip('All', !rooms.length, () => set({ rooms: [] })), roomChips]),
    hasChoice &&
      !rooms.length &&
      select('Only rooms on the station', station ?? NO_STATION, choose, 'station', [[NO_STATION, 'Any station'], ...names]),
  ];
}

/**
 * A rule can name a room by the id of a speaker.
 * @param {string} room
 */
export const roomName = room => state.site.rooms.find(({ speakers }) => speakers.some(({ id }) => id === room))?.name ?? room;

/**
 * `revision` and `reload` are those of `Form`.
 * @param {{ schedule: Schedule, initial: RuleFields, save: (fields: RuleFields, revision: number) => unknown, revision?: number,
 *   reload?: () => unknown }} props
 */
function RuleForm({ schedule, initial, save, revision, reload }) {
  const [draft, set] = useFields(draftOf(schedule, initial));
  const { kind, text } = draft;
  const labels = { play: 'Music', volume: 'Volume', announce: capital(schedule.words.one) };
  // An end that was meant for the music must not carry over to a volume unnoticed, nor a bell's rooms to the music.
  const choose = (/** @type {Kind} */ other) => other === kind || set({ kind: other, end: '', ...(other === 'play' && { rooms: [] }) });
  const submit = (/** @type {number} */ revision) => save(ruleOf(draft, initial.enabled), revision);
  return html`<${Form} class="long" verb="Save" ...${{ submit, revision, reload }}>
    ${chipGroup(
      'What',
      KINDS.map(other => chip(labels[other], kind === other, () => choose(other))),
      'even',
    )}
    ${
      text === null
        ? [
            timeFields(draft, set, /:\d\d:/.test(initial.when)),
            dayFields(draft, set, dayTypesOf(schedule)),
            specialDayFields(draft, set, schedule),
          ]
        : input('Days and times, such as “sat 10:00-18:00 every 90s”', text, text => set({ text }), {
            name: 'when',
            required: true,
            autocapitalize: 'off',
          })
    }
    ${
      kind === 'announce' &&
      html`<${SoundField} sounds=${schedule.sounds} value=${draft.sound} set=${(/** @type {string} */ sound) => set({ sound })} />`
    }
    ${
      kind === 'play' &&
      html`<${MusicField} value=${draft.music} set=${(/** @type {Music} */ music) => set({ music })} />
        ${checkbox('Shuffle', draft.shuffle, shuffle => set({ shuffle }))}`
    }
    ${
      kind === 'volume' &&
      input('Volume, in per cent', draft.percent, percent => set({ percent }), {
        name: 'volume',
        type: 'number',
        min: 0,
        max: MAX_VOLUME,
        required: true,
      })
    }
    ${placeFields(draft, set, initial.rooms)}
    ${
      kind === 'play' &&
      input('Volume, in per cent (optional)', draft.musicPercent, musicPercent => set({ musicPercent }), {
        name: 'music-volume',
        type: 'number',
        min: 0,
        max: MAX_VOLUME,
      })
    }
    ${kind !== 'announce' && select(kind === 'play' ? 'Fade in' : 'Fade', draft.ramp, ramp => set({ ramp }), 'ramp', RAMPS)}
    ${input('Name (optional)', draft.label, label => set({ label }), {
      name: 'label',
      placeholder: kind === 'announce' ? schedule.words.ruleExample : '',
    })}
    ${text === null && button(null, 'Type the days and times', () => set({ text: whenOf(draft) }), { class: 'plain' })}
  <//>`;
}

/**
 * @param {Schedule} schedule
 * @param {Rule} [original] A rule to copy.
 */
export function openNewRule(schedule, original) {
  const initial = original ? { ...fieldsOf(original), enabled: true } : (template ?? firstTemplate(schedule));
  const save = async (/** @type {RuleFields} */ fields) => {
    await addRule(fields);
    template = { ...fields, label: '' };
    return true;
  };
  openSheet('New rule', '', () => html`<${RuleForm} schedule=${schedule} initial=${initial} save=${save} />`);
}

/** @param {{ schedule: Schedule, rule: Rule, inWords: (rule: Rule) => string }} props */
function ExistingRule({ schedule, rule, inWords }) {
  const [shown, setShown] = useState(rule);
  const [isGone, setGone] = useState(false);
  const reload = async () => {
    const present = (await readSchedule({ days: 1 })).byId.get(rule.id);
    if (present) setShown(present);
    setGone(!present);
    return present ? inWords(present) : null;
  };
  /** @type {(fields: RuleFields, revision: number) => unknown} */
  const save = (fields, revision) => (isGone ? addRule(fields) : changeRule(rule.id, fields, revision));
  return html`<${RuleForm} initial=${shown} revision=${schedule.revision} ...${{ schedule, save, reload }} />`;
}

/**
 * @param {Schedule} schedule
 * @param {Rule} rule
 * @param {(rule: Rule) => string} inWords Describes the rule if somebody else changes it meanwhile.
 */
export const openRule = (schedule, rule, inWords) =>
  openSheet('Edit the rule', '', () => html`<${ExistingRule} ...${{ schedule, rule, inWords }} />`);
