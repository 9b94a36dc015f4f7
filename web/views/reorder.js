// Reordering of a list by dragging a row's handle, or with the arrow keys on it.

import { iconButton } from './parts.js';

/** Within this many pixels of the bars at the top and the bottom of the screen, dragging scrolls. */
const EDGE = 150;

/**
 * The handle of a row. All rows of its list must have the same height.
 * @param {string} title
 * @param {(place: number) => unknown} moveTo
 */
export const handle = (title, moveTo) =>
  iconButton('grip', `Reorder ${title}, with the up and down arrow keys`, () => {}, {
    class: 'handle',
    onPointerDown: (/** @type {PointerEvent} */ event) => drag(event, moveTo),
    onKeyDown: (/** @type {KeyboardEvent} */ event) => step(event, moveTo),
  });

/** @param {Event} event */
function locate(event) {
  const grip = /** @type {HTMLElement} */ (event.currentTarget);
  const row = /** @type {HTMLElement} */ (grip.closest('li'));
  return { grip, row, siblings: () => /** @type {HTMLElement[]} */ ([...(row.parentElement?.children ?? [])]) };
}

/**
 * @param {KeyboardEvent} event
 * @param {(place: number) => unknown} moveTo
 */
function step(event, moveTo) {
  const { grip, row, siblings } = locate(event);
  const by = { ArrowUp: -1, ArrowDown: 1 }[event.key];
  if (!by) return;
  event.preventDefault();
  const place = siblings().indexOf(row) + by;
  if (siblings()[place]) moveTo(place);
  // An element loses the focus when it is moved.
  setTimeout(() => grip.focus());
}

/**
 * @param {PointerEvent} start
 * @param {(place: number) => unknown} moveTo
 */
function drag(start, moveTo) {
  if (start.button !== 0) return;
  const { row, siblings } = locate(start);
  const grabbedAt = start.clientY - row.getBoundingClientRect().top;
  const ended = new AbortController();
  let pointerY = start.clientY;

  // The places are read anew each time, because a song may end during the drag.
  const arrange = () => {
    const [rows, height] = [siblings(), row.offsetHeight];
    const from = rows.indexOf(row);
    const top = Math.max(
      0,
      Math.min(pointerY - grabbedAt - (row.parentElement?.getBoundingClientRect().top ?? 0), (rows.length - 1) * height),
    );
    const to = Math.round(top / height);
    rows.forEach((other, n) => {
      const shift = n === from ? top - from * height : n > from && n <= to ? -height : n < from && n >= to ? height : 0;
      other.style.translate = shift ? `0 ${shift}px` : '';
    });
    return { from, to };
  };
  const animate = () => {
    if (ended.signal.aborted) return;
    // Only towards the edge that the pointer has moved to, or a row that is picked up there would run away.
    const beyond =
      pointerY < start.clientY ? Math.min(0, pointerY - EDGE) : pointerY > start.clientY ? Math.max(0, pointerY - innerHeight + EDGE) : 0;
    scrollBy(0, beyond / 6);
    arrange();
    requestAnimationFrame(animate);
  };
  const follow = (/** @type {PointerEvent} */ event) => {
    if (event.pointerId !== start.pointerId) return;
    pointerY = event.clientY;
    if (event.type === 'pointermove') return;
    const { from, to } = arrange();
    ended.abort();
    delete row.dataset.dragged;
    for (const other of siblings()) other.style.translate = '';
    if (event.type === 'pointerup' && from >= 0 && from !== to) moveTo(to);
  };
  for (const name of /** @type {const} */ (['pointermove', 'pointerup', 'pointercancel']))
    addEventListener(name, follow, { signal: ended.signal });
  row.dataset.dragged = '';
  animate();
}
