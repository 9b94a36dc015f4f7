// The parts of a browser that the model uses. Node.js loads this before each test file.

import { registerHooks } from 'node:module';

// Finds Preact for its vendored hooks. For browsers, the node rewrites that import.
registerHooks({ resolve: (specifier, context, next) => next(specifier === 'preact' ? './preact.min.js' : specifier, context) });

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
// Like a browser that blocks storage. Node.js would warn that its own has no file.
Object.defineProperty(globalThis, 'localStorage', { value: undefined });
