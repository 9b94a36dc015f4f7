// The form that starts the emergency alarm.

/** @import { Schedule } from '../../model/timetable/types.js' */

import { readSchedule, startAlarm } from '../../model/timetable/schedule.js';
import { capital } from '../../model/timetable/when.js';
import { html } from '../../vendor.js';
import { input, select, useFields } from '../fields.js';
import { useLoad } from '../loading.js';
import { Form, openSheet } from '../sheet.js';

/** It works at once, without waiting for the sounds and the warnings. */
function AlarmForm() {
  /** @type {Schedule | null} */
  const schedule = useLoad('schedule', [], readSchedule).value;
  const [{ sound, volume }, set] = useFields({ sound: 'siren', volume: '100' });
  return html`<${Form} class="alarming" verb="Yes, sound the alarm" submit=${() => startAlarm(sound, Number(volume))}>
    <p>A loud sound repeats in every room, even those that are muted or off, until somebody ends it.</p>
    ${schedule?.alarm_warnings.map(warning => html`<p class="note alert">${capital(warning)}</p>`)}
    <div class="pair">
      ${select('Sound', sound, sound => set({ sound }), 'sound', schedule?.sounds.map(({ name }) => [name]) ?? [])}
      ${input('Volume, in per cent', volume, volume => set({ volume }), {
        name: 'volume',
        type: 'number',
        min: 1,
        max: 100,
        required: true,
      })}
    </div>
    <small>lanradio is not a certified safety system.</small>
  <//>`;
}

export const openAlarm = () => openSheet('Sound the emergency alarm?', '', () => html`<${AlarmForm} />`);
