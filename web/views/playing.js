// The Playing tab: the current song, the queue, and what this device can do: listen, upload and share.

import { pendingIf } from '../model/commands.js';
import { signOut } from '../model/events.js';
import { t } from '../model/language.js';
import { setEarlier, toggleListening } from '../model/listening.js';
import { shownQueue } from '../model/queue.js';
import { client } from '../model/session.js';
import { password } from '../model/signing.js';
import { shownStation, showsOwnStation } from '../model/stations.js';
import { isGuest, isStaff, state, update } from '../model/store.js';
import { html } from '../vendor.js';
import { icon } from './icons.js';
import { button, iconButton, withValue } from './parts.js';
import { nowPlaying } from './player.js';
import { QueueList } from './queue.js';
import { openShare, pageLink } from './share.js';
import { uploadButton, uploadList } from './uploads.js';

const [LEAST_EARLIER_MS, MOST_EARLIER_MS] = [-200, 500];

/** A node has the sound of its own station only, and takes uploads only for that. */
function tools() {
  const page = shownStation()?.page;
  return html`<div class="tools">
    ${
      showsOwnStation() || state.listening
        ? button('headphones', state.listening?.isRunning ? t('Stop listening') : t('Listen here'), toggleListening, {
            id: 'here',
            class: state.listening ? 'filled' : '',
          })
        : page &&
          pageLink(
            new URL(page).origin,
            [icon('headphones'), state.mayUpload ? t('Listen or upload on its own page') : t('Listen on its own page')],
            'pill',
          )
    }
    ${showsOwnStation() && state.mayUpload && uploadButton(true)}
    ${iconButton('code', t('Open on another phone'), openShare, { id: 'share' })}
  </div>`;
}

/** @param {number} lagMs */
function timing(lagMs) {
  const { earlierMs } = state;
  const shift = earlierMs > 0 ? t('{ms} ms earlier', { ms: earlierMs }) : t('{ms} ms later', { ms: -earlierMs });
  const setting = earlierMs ? shift : t('If the sound is late, for example over Bluetooth, move the slider to the right.');
  return html`<div class="card">
    <input id="earlier" type="range" min=${LEAST_EARLIER_MS} max=${MOST_EARLIER_MS} step="5" value=${earlierMs}
      aria-label=${t('Play earlier, in milliseconds')}
      style=${{ '--share': String((earlierMs - LEAST_EARLIER_MS) / (MOST_EARLIER_MS - LEAST_EARLIER_MS)) }}
      onInput=${withValue(ms => setEarlier(Number(ms)))} />
    <small id="how-early">
      ${lagMs ? t('The live audio arrives too late to play in sync. It plays {ms} ms behind the rooms.', { ms: lagMs }) : setting}
    </small>
  </div>`;
}

const invitation = () => html`<div class="card invitation">
  ${button('wish', t('Wish for a song'), () => document.getElementById('search')?.focus(), { class: 'filled' })}
  <small>${t('You can have {count} songs waiting at a time.', { count: state.wishLimit })}</small>
</div>`;

/** Says why this device can change nothing. */
function viewerNotice() {
  const why = client.network === 'other' ? 'this device is on another network.' : 'the staff have turned wishes off.';
  return html`<p id="viewer" class="note">You can only look and listen, because ${why}</p>`;
}

function signInButton() {
  if (!isStaff()) return button('key', t('Staff sign-in'), () => update({ lock: 'wanted' }), { id: 'sign-in', class: 'plain more' });
  const pending = pendingIf(change => change.route === 'site/sign-out');
  return Boolean(password) && button('key', 'Sign out', signOut, { id: 'sign-out', class: `plain more ${pending}` });
}

export function Playing() {
  const queue = shownQueue();
  return html`<div class="playing">
    <div class="stack">
      ${state.site.name && html`<p id="building">${state.site.name}</p>`}
      ${state.role === 'viewer' && viewerNotice()}
      ${nowPlaying(queue)}
      ${isGuest() && invitation()}
      ${tools()}
      ${state.listening && timing(state.listening.lagMs)}
      ${uploadList(true)}
    </div>
    <div>
      <${QueueList} queue=${queue} />
      ${state.hasPassphrase && signInButton()}
    </div>
  </div>`;
}
