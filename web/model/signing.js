// Request signatures for sites with a passphrase. The page's password never leaves the browser.

import { blake3 } from '../vendor.js';
import { hex, randomId, recall, remember } from './browser.js';

/** @param {string} text */
const utf8 = text => new TextEncoder().encode(text);

export let password = recall('password');

/**
 * Accepts the password in any case and grouping, and with the letters that look like its digits.
 * @param {string} typed
 */
export function setPassword(typed) {
  password = typed.toLowerCase().replace(/[\s-]/g, '').replace(/o/g, '0').replace(/[il]/g, '1');
  remember('password', password);
}

/**
 * Adds a signature to `url`, which is then good for one request. Without `body`, the signature is good for any body.
 * @param {string} method
 * @param {URL} url
 * @param {string} nonce
 * @param {string} [body]
 */
export function sign(method, { origin, pathname, search }, nonce, body) {
  const hash = body === undefined ? '' : hex(blake3(utf8(body)));
  const target = `${pathname}${search ? `${search}&` : '?'}signature=${nonce}.${randomId()}.${hash}`;
  return `${origin}${target}.${hex(blake3(utf8(`${method} ${target}`), blake3(utf8(password))))}`;
}
