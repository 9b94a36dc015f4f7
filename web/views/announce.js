// The card for making announcements, and the banner while one plays.

import { announce, chooseAnnouncing, chosenPlace, EVERYWHERE, stopAnnouncements } from '../model/announcements.js';
import { expected } from '../model/commands.js';
import { t } from '../model/language.js';
import { roomOf } from '../model/rooms.js';
import { roomsLabel, stationLabel } from '../model/stations.js';
import { isStaff, notify, state } from '../model/store.js';
import { html, useState } from '../vendor.js';
import { button, fileButton, withValue } from './parts.js';

async function stop() {
  const response = await stopAnnouncements();
  if (response) notify(response.cancelled ? 'Stopped the announcement' : 'No announcement was playing');
}

export function announcementBanner() {
  const { announcements } = expected('queue');
  const rooms = state.site.rooms.filter(room => room.announcement);
  const where = isStaff() && !announcements && `An announcement is playing in ${roomsLabel(rooms)}.`;
  const several = announcements > 1 && t('{count} announcements are playing or waiting.', { count: announcements });
  // The alarm silences all announcements.
  return (
    (announcements > 0 || rooms.length > 0) &&
    !state.site.timetable?.alarm &&
    html`<p class="note banner" role="status">
      <span>${where || several || t('An announcement is playing.')}</span>
      ${isStaff() && button(null, 'Stop', stop, { id: 'cancel', class: 'filled' })}
    </p>`
  );
}

export function Announce() {
  const { target, hasChime } = state.announcing;
  const [outcome, setOutcome] = useState('Play a voice memo of up to one minute over the music.');
  const send = async (/** @type {File[]} */ [file]) => {
    setOutcome(`Sending ${file.name}…`);
    setOutcome(await announce(file));
  };
  const { stations, rooms } = state.site;
  return html`<section id="announce" class="card stack" aria-labelledby="announce-title">
    <div class="words"><h2 id="announce-title">Announce</h2><small id="announced" aria-live="polite">${outcome}</small></div>
    <div class="tools">
      <select aria-label="Where to announce" value=${roomOf(target)?.id ?? target} onChange=${withValue(target => chooseAnnouncing({ target }))}>
        <option value="">In ${stationLabel(stations.find(station => station.is_here)?.name ?? null)}</option>
        <option value=${EVERYWHERE}>Everywhere</option>
        ${!chosenPlace() && html`<option value=${target}>Choose where…</option>`}
        ${rooms.map(({ id, name, online }) => html`<option key=${id} value=${id}>Only in ${name}${online ? '' : ' (offline)'}</option>`)}
      </select>
      <label class="pill plain">
        <input type="checkbox" checked=${hasChime} onChange=${() => chooseAnnouncing({ hasChime: !hasChime })} />Chime
      </label>
    </div>
    <div class="tools">
      ${fileButton('Choose a recording', send, { id: 'voice', accept: 'audio/*,video/*,.m4a,.mp3,.wav,.ogg,.opus' })}
      ${button(null, 'Stop', stop, { id: 'stop-announcements', 'aria-label': 'Stop all announcements' })}
    </div>
  </section>`;
}
