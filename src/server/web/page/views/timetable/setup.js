// The tab's menu: spreadsheets, sounds, the time zone and the emergency alarm.

/** @import { Schedule, Sound } from '../../model/timetable/types.js' */

import { notify, state } from '../../model/store.js';
import { count, duration } from '../../model/text.js';
import { deviceZone } from '../../model/timetable/dates.js';
import { addSound, exportRules, importRules, removeSound, setZone } from '../../model/timetable/schedule.js';
import { WEEKDAYS } from '../../model/timetable/when.js';
import { html, useState } from '../../vendor.js';
import { checkbox, fileField, select, useFields } from '../fields.js';
import { useJson } from '../loading.js';
import { fileButton, iconButton, words } from '../parts.js';
import { Form, item, openSheet } from '../sheet.js';
import { openAlarm } from './alarm.js';
import { openCalendarImport } from './days.js';
import { SOUND_FILES, SoundField, weekdayChips } from './fields.js';

/** The node's own defaults. They are not sent, because a node that is given defaults accepts more empty cells. */
const DEFAULTS = { weekdays: WEEKDAYS.slice(0, 5), announce: 'bell' };

/** @param {{ schedule: Schedule }} props */
function ImportForm({ schedule }) {
  const [{ file, weekdays, announce, replaces }, set] = useFields({ file: /** @type {File | null} */ (null), ...DEFAULTS, replaces: false });
  const submit = () => {
    if (!weekdays.length) throw new Error('Choose at least one weekday.');
    const days = weekdays.join();
    return file && importRules(file, { ...days !== DEFAULTS.weekdays.join() && { days }, ...announce !== DEFAULTS.announce && { announce } }, replaces);
  };
  const existing = count(schedule.rules.length, 'existing rule');
  return html`<${Form} class="long" verb=${replaces ? `Replace ${existing}` : 'Import'} submit=${submit}>
    ${fileField('Spreadsheet, saved as CSV', '.csv,.tsv,.txt,text/csv', file => set({ file }))}
    <small>A column of times is enough. Rows that name no days or no sound get these:</small>
    ${weekdayChips(weekdays, weekdays => set({ weekdays }))}
    <${SoundField} sounds=${schedule.sounds} value=${announce} set=${(/** @type {string} */ announce) => set({ announce })} />
    ${schedule.rules.length > 0 && checkbox(`Remove the ${existing}`, replaces, replaces => set({ replaces }))}
  <//>`;
}

/** @param {{ schedule: Schedule }} props */
function ZoneForm({ schedule }) {
  const [zone, choose] = useState(schedule.zone ?? deviceZone());
  const zones = [...new Set([deviceZone(), ...Intl.supportedValuesOf('timeZone'), 'UTC'])];
  return html`<${Form} verb="Save" submit=${() => setZone(zone)}>
    ${select('Time zone of the site', zone, choose, 'zone', zones.map(name => [name, name.replaceAll('_', ' ')]))}
    <small>The rules keep their times of day. This device is set to ${deviceZone()}.</small>
  <//>`;
}

/**
 * @param {File} file
 * @param {string} [replaced]
 */
function sendSound(file, replaced) {
  notify(`Uploading ${file.name}…`);
  addSound(file, replaced).then(name => notify(`${replaced ? 'Replaced' : 'Added'} “${name}”`), error => notify(error.message));
}

/** @param {{ schedule: Schedule }} props */
function Sounds({ schedule }) {
  /** @type {Sound[]} */
  const sounds = (useJson('schedule', state.site.timetable?.revision).value ?? schedule).sounds;
  const askToRemove = (/** @type {string} */ name) => openSheet(`Remove “${name}”?`, '', () => item('remove', 'Remove the sound', () => removeSound(name)));
  return html`<div class="stack inset">
    <ul id="sounds">${sounds.map(({ name, built_in, duration_ms }) => html`<li key=${name} class="line">
      ${words(name, built_in ? 'Built in' : duration(Math.max(1000, duration_ms ?? 0)))}
      ${!built_in && [
        fileButton('Replace', ([file]) => sendSound(file, name), { accept: SOUND_FILES, 'aria-label': `Replace ${name}` }),
        iconButton('remove', `Remove ${name}`, () => askToRemove(name)),
      ]}
    </li>`)}</ul>
    ${fileButton('Upload a sound', ([file]) => sendSound(file), { name: 'upload', accept: SOUND_FILES })}
  </div>`;
}

/** @param {Schedule | null} schedule Null while it is loading, for which the alarm does not wait. */
export function openSetup(schedule) {
  const opener = (/** @type {string} */ title, /** @type {unknown} */ view) => () => openSheet(title, '', () => html`<${view} schedule=${schedule} />`);
  openSheet('Timetable', '', () => [
    schedule && [
      item('upload', 'Import rules from a spreadsheet', opener('Import rules', ImportForm)),
      schedule.rules.length > 0 && item('download', 'Export the rules as a spreadsheet', exportRules),
      item('calendar', 'Import holidays from a calendar', () => openCalendarImport(schedule)),
      item('song', 'Sounds', opener('Sounds', Sounds)),
      item('clock', 'Time zone', opener('Time zone', ZoneForm)),
      html`<hr />`,
    ],
    !state.site.timetable?.alarm && item('alarm', 'Emergency alarm', openAlarm),
  ]);
}
