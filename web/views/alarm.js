// The banner that every tab shows while the emergency alarm is on.

import { command } from '../model/commands.js';
import { t } from '../model/language.js';
import { post } from '../model/requests.js';
import { isStaff, notify, state } from '../model/store.js';
import { warningsOf } from '../model/text.js';
import { html } from '../vendor.js';
import { button } from './parts.js';
import { item, openSheet } from './sheet.js';

async function clear() {
  const response = await command(post('alarm/clear'), { lane: 'alarm' });
  if (response) notify(['Ended the emergency alarm', ...warningsOf(response)].join('. '));
}

export const askToClear = () =>
  openSheet('End the emergency alarm?', 'It stops in every room.', () => item('check', 'Yes, end the alarm', clear));

export const alarmBanner = () =>
  state.site.timetable?.alarm &&
  html`<p id="alarm" class="note banner danger" role="alert">
    <b>${t('The emergency alarm is on.')}</b>${isStaff() && button(null, 'End the alarm', askToClear, { 'aria-haspopup': 'dialog' })}
  </p>`;
