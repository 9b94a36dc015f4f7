// What a page passes on when it moves to another node. It travels after the `#`, which browsers send to no server.
//
// Released pages read and write the start of this format: `#instead,UNSENT,here=MS,key=PASSWORD`. The QR code has only `#key=PASSWORD`.

import { password, setPassword } from './signing.js';
import { notify, state, update } from './store.js';

/**
 * Replaces this page with that of another node.
 * @param {string} origin
 */
export function handOver(origin) {
  const unsent = state.uploads.filter(({ stage }) => stage === 'waiting' || stage === 'sending').length;
  const fields = { here: state.listening && state.earlierMs, key: password || null, station: state.chosen, view: location.hash };
  const given = Object.entries(fields).flatMap(([name, value]) => value === null ? [] : `${name}=${encodeURIComponent(value)}`);
  location.replace(`${origin}/#instead,${unsent},${given.join()}`);
}

/** Applies what the address passes on, and removes it from there. Returns null if there is nothing. */
export function takeHandOver() {
  if (!/^#(instead,|key=)/.test(location.hash)) return null;
  const [sign, unsent] = location.hash.slice(1).split(',');
  const fields = new URLSearchParams(location.hash.slice(1).replaceAll(',', '&'));
  const [key, here, view] = ['key', 'here', 'view'].map(name => fields.get(name));
  history.replaceState(null, '', view?.startsWith('#/') ? `/${view}` : '/');
  if (key) setPassword(key);
  update({ chosen: fields.get('station'), earlierMs: Number(here ?? state.earlierMs) || 0 });
  const lost = Number(unsent) > 0 ? ` Files not added yet: ${Number(unsent)}. Choose them again.` : '';
  if (sign === 'instead') notify(`The computer that served this page went offline. Switched to another one.${lost}`);
  return { wasListening: here !== null };
}
