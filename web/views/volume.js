// A volume slider on which a slip never causes a sudden jump.
//
// The thumb follows a finger by as much as the finger moves, wherever it was put down, and a tap is one small step. The input element
// itself takes only keys. Its value is the thumb's position from 0 to 100, not the percentage.

/** @import { Volume } from '../model/rooms.js' */

import { pendingIf } from '../model/commands.js';
import { movedTo, percentAt, shareOf, stepped } from '../model/loudness.js';
import { html, useRef } from '../vendor.js';
import { iconButton, withValue } from './parts.js';

/** The page never turns a room up further than this; a terminal can. */
const MOST_PERCENT = 100;
/** A finger that moves fewer pixels than this is a tap. */
const STILL = 4;
/** The width of the slider's thumb in pixels. */
const THUMB = 20;

/** @typedef {PointerEvent & { currentTarget: HTMLElement }} SliderEvent */

/** @param {{ volume: Volume }} props */
export function VolumeSlider({ volume: { name, lane, percent, limit, muted, setPercent, setMuted } }) {
  const hold = useRef(/** @type {{ x: number, share: number, most: number, hasMoved: boolean } | null} */ (null));
  const most = Math.max(MOST_PERCENT, percent);
  const share = shareOf(percent, most);
  const isAtLimit = limit < most && percent >= limit;
  const turnTo = (/** @type {number} */ value) => setPercent(Math.min(value, most, limit));

  const onPointerDown = (/** @type {SliderEvent} */ event) => {
    if (event.button !== 0) return;
    hold.current = { x: event.clientX, share, most, hasMoved: false };
    event.currentTarget.setPointerCapture(event.pointerId);
  };
  const onPointerMove = (/** @type {SliderEvent} */ { clientX, currentTarget }) => {
    const held = hold.current;
    if (!held || (!held.hasMoved && Math.abs(clientX - held.x) < STILL)) return;
    held.hasMoved = true;
    turnTo(percentAt(held.share + (clientX - held.x) / (currentTarget.clientWidth - THUMB), held.most));
  };
  const onPointerUp = (/** @type {SliderEvent} */ { clientX, currentTarget }) => {
    const { left, width } = currentTarget.getBoundingClientRect();
    const away = clientX - (left + THUMB / 2 + share * (width - THUMB));
    const isTap = hold.current && !hold.current.hasMoved && Math.abs(away) > THUMB / 2;
    // A step would also unmute, at a volume that nobody has heard for a while.
    if (isTap && !muted) turnTo(stepped(percent, away));
    hold.current = null;
  };
  const onPointerCancel = () => {
    hold.current = null;
  };

  return html`<div class="volume ${muted ? 'muted' : ''}">
    ${iconButton(muted ? 'muted' : 'loud', `${muted ? 'Unmute' : 'Mute'}, ${name}`, () => setMuted(!muted))}
    <span class="slider" ...${{ onPointerDown, onPointerMove, onPointerUp, onPointerCancel }}>
      <input type="range" min="0" max="100" step="any" value=${100 * share} style=${{ '--share': String(share) }}
        aria-label="Volume, ${name}"
        aria-valuetext="${percent} %${isAtLimit ? ', the limit' : ''}${muted ? ', muted' : ''}"
        onInput=${withValue(value => turnTo(movedTo(percent, Number(value) / 100, most)))} />
      ${limit < most && html`<span class="limit" style=${{ '--share': String(shareOf(limit, most)) }} />`}
    </span>
    <small class="number ${pendingIf(change => change.lane === lane)}">
      ${muted ? 'muted' : `${percent} %`}${isAtLimit && html`<br />limit`}
    </small>
  </div>`;
}
