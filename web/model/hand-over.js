// What a page passes on when it moves to another address. It travels after the `#`, which browsers send to no server.
//
// The format begins with `#instead,UNSENT,here=MS,key=PASSWORD,sign-in=ID`. The QR code has only `#key=PASSWORD`.

import { chooseAnnouncing } from './announcements.js';
import { t } from './language.js';
import { password, setPassword, signInId } from './signing.js';
import { choiceOf, shownStation } from './stations.js';
import { choose, notify, state, update } from './store.js';
import { withNote } from './text.js';

const failoverText = () => t('The computer that served this page went offline. Switched to another computer.');

/**
 * Whether moving to another address would lose no command, form, message, upload or sound. A browser would not let the new page play
 * without another tap. Uploads and sound do not count during an outage, which has stopped them anyway.
 */
export function mayMove() {
  const hasMessage = state.toast && state.toast.text !== failoverText();
  const isTransferring = state.listening || state.uploads.some(({ stage }) => ['waiting', 'sending', 'added'].includes(stage));
  return !state.pending.length && !state.sheet && !hasMessage && (!isTransferring || Boolean(state.outage));
}

/**
 * Replaces this page with that of another node, because its own is gone.
 * @param {string} origin
 */
export function handOver(origin) {
  const unsent = state.uploads.filter(({ stage }) => ['waiting', 'sending', 'failed'].includes(stage)).length;
  location.replace(`${origin}/#instead,${unsent},${state.listening ? `here=${state.earlierMs},` : ''}${passedOn()}`);
}

/**
 * Follows a link to another address of the site. A browser stores the password and the choice of rooms for each address separately.
 * @param {string} origin
 */
export const followLink = origin => location.assign(`${origin}/#${passedOn()}`);

function passedOn() {
  const station = shownStation();
  const announcing = { announce: state.announcing.target, chime: state.announcing.hasChime };
  const fields = { key: password, 'sign-in': signInId, ...(station && choiceOf(station.name)), ...announcing, view: location.hash };
  return Object.entries(fields)
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .join();
}

/** Applies what the address passes on, and removes it from there. Returns null if there is nothing. */
export function takeHandOver() {
  if (!/^#(instead,|key=)/.test(location.hash)) return null;
  const [sign, unsent] = location.hash.slice(1).split(',');
  const fields = new URLSearchParams(location.hash.slice(1).replaceAll(',', '&'));
  const [key, here, view, station, room] = ['key', 'here', 'view', 'station', 'room'].map(name => fields.get(name));
  history.replaceState(null, '', view?.startsWith('#/') ? `/${view}` : '/');
  if (key) setPassword(key, fields.get('sign-in'));
  if (station !== null) choose({ station, room: room ?? '' });
  const target = fields.get('announce');
  if (target !== null) chooseAnnouncing({ target, hasChime: fields.get('chime') === 'true' });
  update({ earlierMs: Number(here ?? state.earlierMs) || 0 });
  return { wasListening: here !== null, isFailover: sign === 'instead', unsent: Number(unsent) || 0 };
}

/** @param {number} unsent How many uploads were lost. */
export function reportFailover(unsent) {
  const lost = unsent > 0 ? t('Files not added yet: {count}. Choose them again.', { count: unsent }) : '';
  notify(withNote(failoverText(), lost));
}
