// The Playing tab: the current song, the queue, and what this device can do: listen, upload and share.

/** @import { Upload } from '../model/store.js' */

import { setEarlier, toggleListening } from '../model/listening.js';
import { shownQueue } from '../model/queue.js';
import { shownStation, showsOwnStation } from '../model/stations.js';
import { isGuest, isStaff, mayAdd, state, update } from '../model/store.js';
import { count } from '../model/text.js';
import { addFiles, dismiss, retry } from '../model/uploads.js';
import { html, useState } from '../vendor.js';
import { icon } from './icons.js';
import { button, fileButton, iconButton, withValue } from './parts.js';
import { nowPlaying } from './player.js';
import { QueueList } from './queue.js';
import { openSheet } from './sheet.js';

const AUDIO = '.mp3,.m4a,.m4b,.aac,.flac,.ogg,.oga,.opus,.wav,.aif,.aiff,.wma,.ape,.wv,.mka,.webm,.mp4,audio/mpeg,audio/mp4,audio/flac,audio/ogg,audio/wav';
const [LEAST_EARLIER_MS, MOST_EARLIER_MS] = [-200, 500];

export const uploadButton = () => fileButton('Upload', addFiles, { id: 'files', multiple: true, accept: AUDIO });

/** The node knows an address of its own that phones can reach. */
function ShareCode() {
  const [hasPicture, setHasPicture] = useState(true);
  const { origin, host } = new URL(state.peers.find(peer => peer.is_here)?.page ?? location.origin);
  return html`<div class="share">
    ${hasPicture && html`<img src="/qr.svg?address=${host}" alt="The address below as a QR code" width="200" height="200" onError=${() => setHasPicture(false)} />`}
    <a href=${origin}>${origin}</a>
  </div>`;
}

/** A node has the sound of its own station only, and takes uploads only for that. */
function tools() {
  const page = shownStation()?.page;
  return html`<div class="tools">
    ${showsOwnStation() || state.listening
      ? button('headphones', state.listening?.isRunning ? 'Stop listening' : 'Listen here', toggleListening, { id: 'here', class: state.listening ? 'filled' : '' })
      : page && html`<a class="pill" href=${page}>${icon('headphones')}Listen or upload on its own page</a>`}
    ${showsOwnStation() && mayAdd() && uploadButton()}
    ${iconButton('code', 'Open on another phone', () => openSheet('Open on another phone', '', () => html`<${ShareCode} />`), { id: 'share' })}
  </div>`;
}

/** @param {number} lagMs */
function timing(lagMs) {
  const { earlierMs } = state;
  const setting = earlierMs ? `${Math.abs(earlierMs)} ms ${earlierMs > 0 ? 'earlier' : 'later'}` : 'If the sound is late, for example over Bluetooth, move the slider to the right.';
  return html`<div class="card">
    <input id="earlier" type="range" min=${LEAST_EARLIER_MS} max=${MOST_EARLIER_MS} step="5" value=${earlierMs} aria-label="Play earlier, in milliseconds"
      style=${{ '--share': String((earlierMs - LEAST_EARLIER_MS) / (MOST_EARLIER_MS - LEAST_EARLIER_MS)) }} onInput=${withValue(ms => setEarlier(Number(ms)))} />
    <small id="how-early">${lagMs ? `The live audio arrives too late to play in sync. It plays ${lagMs} ms behind the rooms.` : setting}</small>
  </div>`;
}

/** @param {Upload} upload */
function uploadRow(upload) {
  const { id, title, stage, note, share } = upload;
  // Screen readers should not announce every per cent.
  return html`<li key=${id}>
    <div class="words">
      <b>${title}</b><small aria-live=${stage === 'sending' ? 'off' : 'polite'}>${note}</small>
      ${stage === 'sending' && html`<span class="bar ${share === null ? 'pending' : ''}" style=${{ '--share': String(share ?? 1) }} />`}
    </div>
    ${stage === 'failed' && iconButton('repeat', `Try again: ${title}`, () => retry(upload))}
    ${stage !== 'added' && iconButton('close', `${stage === 'waiting' || stage === 'sending' ? 'Cancel' : 'Dismiss'}: ${title}`, () => dismiss(upload))}
  </li>`;
}

const invitation = () => html`<div class="card invitation">
  ${button('wish', 'Wish for a song', () => document.getElementById('search')?.focus(), { class: 'filled' })}
  <small>You can have ${count(state.wishLimit, 'song')} waiting at a time.</small>
</div>`;

export function Playing() {
  const queue = shownQueue();
  return html`<div class="playing">
    <div class="stack">
      ${nowPlaying(queue)}
      ${isGuest() && invitation()}
      ${tools()}
      ${state.listening && timing(state.listening.lagMs)}
      ${state.uploads.length > 0 && html`<ul id="uploads" class="card" aria-label="Uploads">${state.uploads.map(uploadRow)}</ul>`}
    </div>
    <div>
      <${QueueList} queue=${queue} />
      ${!isStaff() && state.hasPassphrase && button('key', 'Staff sign-in', () => update({ lock: 'wanted' }), { id: 'sign-in', class: 'plain more' })}
    </div>
  </div>`;
}
