// The fields that the timetable's forms share.

/** @import { View } from '../../vendor.js' */
/** @import { Sound } from '../../model/timetable/types.js' */

import { addSound } from '../../model/timetable/schedule.js';
import { capital, WEEKDAYS } from '../../model/timetable/when.js';
import { html, useState } from '../../vendor.js';
import { input, select } from '../fields.js';
import { button, fileButton } from '../parts.js';

export const SOUND_FILES = 'audio/*,.m4a,.mp3,.wav,.ogg,.opus,.flac';
/** The choice in a list of day types that is not a name. */
export const NEW_TYPE = '\tnew';

/**
 * @param {string} label
 * @param {boolean} isOn
 * @param {() => unknown} run
 */
export const chip = (label, isOn, run) => button(null, label, run, { 'aria-pressed': String(isOn) });

/**
 * @param {string} label
 * @param {View} chips
 * @param {string} kind `even` gives all chips the same width.
 */
export const chipGroup = (label, chips, kind = '') =>
  html`<fieldset><legend>${label}</legend><div class="chips ${kind}">${chips}</div></fieldset>`;

/**
 * @param {string[]} chosen
 * @param {(chosen: string[]) => unknown} set
 */
export const weekdayChips = (chosen, set) =>
  chipGroup(
    'Weekdays',
    WEEKDAYS.map(day =>
      chip(capital(day), chosen.includes(day), () => set(WEEKDAYS.filter(other => chosen.includes(other) !== (other === day)))),
    ),
    'even weekdays',
  );

/**
 * @param {{ from: string, to: string }} dates
 * @param {(changes: { from: string } | { to: string }) => unknown} set
 */
export const dateRange = ({ from, to }, set) => html`<div class="pair">
  ${input('Date', from, from => set({ from }), { name: 'from', type: 'date', required: true })}
  ${input('Last date (optional)', to, to => set({ to }), { name: 'to', type: 'date', min: from })}
</div>`;

/**
 * The choice of a sound, with a button that uploads a new one.
 * @param {{ label?: string, sounds: Sound[], value: string, set: (name: string) => unknown }} props
 */
export function SoundField({ label = 'Sound', sounds, value, set }) {
  const [added, setAdded] = useState(/** @type {string[]} */ ([]));
  const [{ isBusy, note }, setStatus] = useState({ isBusy: false, note: '' });
  const send = async (/** @type {File[]} */ [file]) => {
    setStatus({ isBusy: true, note: `Uploading ${file.name}…` });
    try {
      const { name } = await addSound(file);
      setAdded(added => [...added, name]);
      set(name);
      setStatus({ isBusy: false, note: `Uploaded ${name}.` });
    } catch (error) {
      setStatus({ isBusy: false, note: /** @type {Error} */ (error).message });
    }
  };
  const names = [...new Set([...sounds.map(sound => sound.name), ...added])];
  // The form cannot be sent with the previous sound while the new one is on its way.
  const ref = (/** @type {HTMLElement | null} */ field) =>
    field?.querySelector('select')?.setCustomValidity(isBusy ? 'Wait for the upload to finish.' : '');
  return html`<div ref=${ref}>
    <div class="beside">${select(
      label,
      value,
      set,
      'sound',
      names.map(name => [name]),
    )}${fileButton('Upload', send, { name: 'upload', accept: SOUND_FILES })}</div>
    <small role="status">${note}</small>
  </div>`;
}
