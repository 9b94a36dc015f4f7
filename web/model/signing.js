// Request signatures for sites with a passphrase. The page's password never leaves the browser.
//
// A browser stores the password for each address separately. The copies share the id of their sign-in, and the site lists the ids that
// have been signed out.

import { blake3 } from '../vendor.js';
import { hex, randomId, recall, remember } from './browser.js';

/** @param {string} text */
const utf8 = text => new TextEncoder().encode(text);

export let password = '';
/** Empty without a password. */
export let signInId = '';
/** The user has entered the password since the site's last report. */
let isJustEntered = false;

/** Reads the password that all tabs of this address share. Returns whether it has changed. */
export function recallPassword() {
  const known = password;
  password = recall('password', { isShared: true });
  signInId = recall('sign-in', { isShared: true });
  return password !== known;
}

/**
 * Accepts the password in any case and grouping, and with the letters that look like its digits.
 * @param {string} typed
 * @param {string | null} [id] Given if the password comes from another address. Otherwise the id stays, since earlier copies have it.
 */
export function setPassword(typed, id) {
  password = typed.toLowerCase().replace(/[\s-]/g, '').replace(/o/g, '0').replace(/[il]/g, '1');
  signInId = password && (id || signInId || randomId());
  isJustEntered = !id;
  // In this order, a sign-out never shows another tab a password without its id.
  remember('password', password);
  remember('sign-in', signInId);
}

/**
 * Whether the site's report ends this sign-in. A password that has just been entered outlasts an earlier sign-out, under a new id.
 * One that an earlier release has stored gets its first id.
 * @param {string[]} signedOut
 */
export function handleSignOuts(signedOut) {
  if (password && (!signInId || (isJustEntered && signedOut.includes(signInId)))) setPassword(password, randomId());
  isJustEntered = false;
  return signedOut.includes(signInId);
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
