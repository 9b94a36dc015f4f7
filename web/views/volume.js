// A volume slider on which a slip never causes a sudden jump.
//
// The volume follows a finger by as much as the finger moves, wherever it was put down, and a tap is one small step. The input element
// itself takes only keys.

/** @import { Volume } from '../model/rooms.js' */

import { pendingIf } from '../model/commands.js';
import { html, useRef } from '../vendor.js';
import { iconButton, withValue } from './parts.js';

/** The page never turns a room up further than this; a terminal can. */
const MOST_PERCENT = 100;
const TAP_PERCENT = 5;
/** A finger that moves fewer pixels than this is a tap. */
const STILL = 4;
/** The width of the slider's thumb in pixels. */
const THUMB = 20;

/** @typedef {PointerEvent & { currentTarget: HTMLElement }} SliderEvent */

/** @param {{ volume: Volume }} props */
export function VolumeSlider({ volume: { name, lane, percent, limit, muted, setPercent, setMuted } }) {
  const hold = useRef(/** @type {{ x: number, percent: number, hasMoved: boolean } | null} */ (null));
  const most = Math.max(MOST_PERCENT, percent);
  const isAtLimit = limit < most && percent >= limit;
  const turnTo = (/** @type {number} */ value) => setPercent(Math.max(0, Math.min(Math.round(value), most, limit)));

  const onPointerDown = (/** @type {SliderEvent} */ event) => {
    if (event.button !== 0) return;
    hold.current = { x: event.clientX, percent, hasMoved: false };
    event.currentTarget.setPointerCapture(event.pointerId);
  };
  const onPointerMove = (/** @type {SliderEvent} */ { clientX, currentTarget }) => {
    const held = hold.current;
    if (!held || (!held.hasMoved && Math.abs(clientX - held.x) < STILL)) return;
    held.hasMoved = true;
    turnTo(held.percent + ((clientX - held.x) / (currentTarget.clientWidth - THUMB)) * most);
  };
  const onPointerUp = (/** @type {SliderEvent} */ { clientX, currentTarget }) => {
    const { left, width } = currentTarget.getBoundingClientRect();
    const away = clientX - (left + THUMB / 2 + (percent / most) * (width - THUMB));
    if (hold.current && !hold.current.hasMoved && Math.abs(away) > THUMB / 2) turnTo(percent + Math.sign(away) * TAP_PERCENT);
    hold.current = null;
  };
  const onPointerCancel = () => {
    hold.current = null;
  };

  return html`<div class="volume ${muted ? 'muted' : ''}">
    ${iconButton(muted ? 'muted' : 'loud', `${muted ? 'Unmute' : 'Mute'}, ${name}`, () => setMuted(!muted))}
    <span class="slider" ...${{ onPointerDown, onPointerMove, onPointerUp, onPointerCancel }}>
      <input type="range" min="0" max=${most} value=${percent} style=${{ '--share': String(percent / most) }} aria-label="Volume, ${name}"
        aria-valuetext="${percent} %${isAtLimit ? ', the limit' : ''}${muted ? ', muted' : ''}"
        onInput=${withValue(value => turnTo(Number(value)))} />
      ${limit < most && html`<span class="limit" style=${{ '--share': String(limit / most) }} />`}
    </span>
    <small class="number ${pendingIf(change => change.lane === lane)}">
      ${muted ? 'muted' : `${percent} %`}${isAtLimit && html`<br />limit`}
    </small>
  </div>`;
}
