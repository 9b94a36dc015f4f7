// The parts of a browser that the model uses. Node.js loads this before each test file.

import { webcrypto } from 'node:crypto';
import { register } from 'node:module';

register('./resolve.js', import.meta.url);

const address = new URL('http://127.0.0.1:7777/');

/** @type {(state: unknown, title: string, url?: string) => void} */
function navigate(state, _title, url = address.href) {
  Object.assign(history, { state });
  address.href = new URL(url, address).href;
}

const startTimer = setTimeout;

Object.assign(globalThis, {
  document: { documentElement: { dataset: { key: 'none' } } },
  location: Object.assign(address, { replace: (/** @type {string} */ url) => navigate(null, '', url) }),
  history: { state: null, pushState: navigate, replaceState: navigate },
  scrollY: 0,
  scrollTo: (/** @type {number} */ _left, /** @type {number} */ top) => Object.assign(globalThis, { scrollY: top }),
  fetch: () => Promise.reject(new Error('call fakeNode before making a request')),
  // The timer of a message must not keep a finished test running.
  setTimeout: (/** @type {Parameters<typeof setTimeout>} */ ...timer) => startTimer(...timer).unref(),
});
Object.defineProperty(globalThis, 'navigator', { value: { languages: ['en'] } });
// Node.js 18 has no such global.
if (!globalThis.crypto) Object.assign(globalThis, { crypto: webcrypto });
