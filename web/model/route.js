// The current view, kept in the address as `#/library/albums/ID` so that the browser's Back button works.

import { state, update } from './store.js';

/** The scroll position of each address that was left. @type {Map<string, number>} */
const scrolled = new Map();

/** @param {string[]} route */
export const linkTo = (...route) => `#/${route.map(encodeURIComponent).join('/')}`;

/** @param {string[]} route */
export function go(...route) {
  history.pushState(null, '', linkTo(...route));
  followAddress();
}

/**
 * Changes the view without a new entry in the history.
 * @param {string[]} route
 */
export function replace(...route) {
  update({ route });
  scrollTo(0, 0);
  history.replaceState(history.state, '', linkTo(...route));
}

/** Goes back, but never out of the page. */
export function goBack() {
  if (history.state?.isFirst) replace(state.route[0] === 'settings' ? 'settings' : 'library');
  else history.back();
}

/** Call this when a sheet opens. On the first view, it adds an entry to the history, or Back would leave the page. */
export function guardSheet() {
  if (!history.state?.isFirst || history.state.isGuard) return;
  history.replaceState({ isFirst: true, isGuarded: true }, '');
  history.pushState({ isFirst: true, isGuard: true }, '');
}

/** Handles Back from the entry of `guardSheet`, which does not change the address. */
export function leaveGuard() {
  if (!history.state?.isGuarded || linkTo(...parse(location.hash)) !== linkTo(...state.route)) return;
  if (state.sheet) update({ sheet: null });
  else history.back();
}

/** Shows the view that the address names. A view that the user comes back to gets its scroll position again. */
export function followAddress() {
  // Back closes an open sheet, and leaves the view as it is. Only an address that has been shown before has a state.
  if (state.sheet && history.state) {
    history.pushState({}, '', linkTo(...state.route));
    return update({ sheet: null });
  }
  const route = parse(location.hash);
  const top = history.state ? (scrolled.get(linkTo(...route)) ?? 0) : 0;
  scrolled.set(linkTo(...state.route), scrollY);
  history.replaceState(history.state ?? { isFirst: state.route.length === 0 }, '');
  update({ route, sheet: null });
  queueMicrotask(() => scrollTo(0, top));
}

/** @param {string} hash */
function parse(hash) {
  try {
    return hash.startsWith('#/') ? hash.slice(2).split('/').map(decodeURIComponent) : ['playing'];
  } catch {
    return ['playing'];
  }
}
