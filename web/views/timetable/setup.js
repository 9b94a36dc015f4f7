// The tab's menu: spreadsheets, sounds, the time zone and the emergency alarm.

/** @import { Schedule, Sound } from '../../model/timetable/types.js' */

import { confirmChange } from '../../model/edits.js';
import { get } from '../../model/requests.js';
import { notify, state } from '../../model/store.js';
import { duration } from '../../model/text.js';
import { deviceZone } from '../../model/timetable/dates.js';
import { addSound, exportRules, readSchedule, removeSound, setZone } from '../../model/timetable/schedule.js';
import { html, useState } from '../../vendor.js';
import { select, useFields } from '../fields.js';
import { useJson } from '../loading.js';
import { fileButton, iconButton, words } from '../parts.js';
import { Form, item, openSheet } from '../sheet.js';
import { openAlarm } from './alarm.js';
import { SOUND_FILES } from './fields.js';
import { openCalendarImport, openSheetImport } from './imports.js';

/** @param {{ schedule: Schedule }} props */
function ZoneForm({ schedule }) {
  const [shown, setShown] = useState(schedule.zone);
  const [{ zone }, set] = useFields({ zone: shown ?? deviceZone() });
  const submit = (/** @type {number} */ revision) => zone === shown || setZone(zone, revision);
  const reload = async () => {
    const present = (await readSchedule({ days: 1 })).zone;
    setShown(present);
    return present ?? 'None';
  };
  const zones = [...new Set([deviceZone(), ...Intl.supportedValuesOf('timeZone'), 'UTC'])];
  return html`<${Form} verb="Save" submit=${submit} revision=${schedule.revision} reload=${reload}>
    ${select(
      'Time zone of the site',
      zone,
      zone => set({ zone }),
      'zone',
      zones.map(name => [name, name.replaceAll('_', ' ')]),
    )}
    <small>The rules keep their times of day. This device is set to ${deviceZone()}.</small>
  <//>`;
}

/**
 * @param {File} file
 * @param {{ name: string, revision: number }} [replaced]
 */
function sendSound(file, replaced) {
  notify(`Uploading ${file.name}…`);
  addSound(file, replaced).then(
    response => confirmChange(`${replaced ? 'Replaced' : 'Added'} “${response.name}”`, response),
    error => notify(error.message),
  );
}

/** @param {{ schedule: Schedule }} props */
function Sounds({ schedule }) {
  /** @type {Sound[]} */
  const sounds = (useJson(get('schedule'), state.site.timetable?.revision).value ?? schedule).sounds;
  const { revision } = state.site;
  const askToRemove = (/** @type {string} */ name) =>
    openSheet(`Remove “${name}”?`, '', () => item('remove', 'Remove the sound', () => removeSound(name, revision)));
  return html`<div class="stack inset">
    <ul id="sounds">${sounds.map(
      ({ name, built_in, duration_ms }) => html`<li key=${name} class="line">
        ${words(name, built_in ? 'Built in' : duration(Math.max(1000, duration_ms ?? 0)))}
        ${
          !built_in && [
            fileButton('Replace', ([file]) => sendSound(file, { name, revision }), {
              accept: SOUND_FILES,
              'aria-label': `Replace ${name}`,
            }),
            iconButton('remove', `Remove ${name}`, () => askToRemove(name)),
          ]
        }
      </li>`,
    )}</ul>
    ${fileButton('Upload a sound', ([file]) => sendSound(file), { name: 'upload', accept: SOUND_FILES })}
  </div>`;
}

/** The alarm does not wait for the timetable to load. */
export const openSetup = () =>
  openSheet('Timetable', '', () => {
    const { schedule } = state;
    const opener = (/** @type {string} */ title, /** @type {unknown} */ view) => () =>
      openSheet(title, '', () => html`<${view} schedule=${schedule} />`);
    return [
      schedule && [
        item('upload', 'Import rules from a spreadsheet', () => openSheetImport(schedule)),
        schedule.rules.length > 0 && item('download', 'Export the rules as a spreadsheet', exportRules),
        item('calendar', 'Import holidays from a calendar', () => openCalendarImport(schedule)),
        item('song', 'Sounds', opener('Sounds', Sounds)),
        item('clock', 'Time zone', opener('Time zone', ZoneForm)),
        html`<hr />`,
      ],
      !state.site.timetable?.alarm && item('alarm', 'Emergency alarm', openAlarm),
    ];
  });
