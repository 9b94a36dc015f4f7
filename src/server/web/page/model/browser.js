// The browser's clock, random numbers and storage.

export const now = () => performance.now();

/** @param {number} ms */
export const sleep = ms => new Promise(done => setTimeout(done, ms));

/** @param {Uint8Array} bytes */
export const hex = bytes => [...bytes].map(byte => byte.toString(16).padStart(2, '0')).join('');

export const randomId = () => hex(crypto.getRandomValues(new Uint8Array(8)));

/**
 * Stores a value for the next visit, if the browser allows it.
 * @param {string} key
 * @param {string} value
 */
export function remember(key, value) {
  try {
    localStorage.setItem(key, value);
  } catch {
    // The value lasts for this visit only.
  }
}

/** @param {string} key */
export function recall(key) {
  try {
    return localStorage.getItem(key) ?? '';
  } catch {
    return '';
  }
}
