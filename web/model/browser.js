// The browser's clock, random numbers and storage.

export const now = () => performance.now();

/** @param {number} ms */
export const sleep = ms => new Promise(done => setTimeout(done, ms));

/** @param {Uint8Array} bytes */
export const hex = bytes => [...bytes].map(byte => byte.toString(16).padStart(2, '0')).join('');

export const randomId = () => hex(crypto.getRandomValues(new Uint8Array(8)));

/**
 * Stores a value for the next visit, if the browser allows it. A reloaded tab gets its own value back, and a new tab the latest one.
 * @param {string} key
 * @param {string} value
 */
export function remember(key, value) {
  try {
    for (const storage of [sessionStorage, localStorage]) storage.setItem(key, value);
  } catch {
    // The value lasts for this visit only.
  }
}

/**
 * @param {string} key
 * @param {{ isShared?: boolean }} options With `isShared`, every tab gets the latest value.
 */
export function recall(key, { isShared = false } = {}) {
  try {
    return (isShared ? null : sessionStorage.getItem(key)) ?? localStorage.getItem(key) ?? '';
  } catch {
    return '';
  }
}

/** @param {string} key */
export function recallJson(key) {
  try {
    return JSON.parse(recall(key));
  } catch {
    return null;
  }
}
