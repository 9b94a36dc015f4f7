// The page's addresses, as links and as QR codes. The codes have no password, and so are the ones for guests.

/** @import { View } from '../vendor.js' */

import { namedOrigin, numericOrigin } from '../model/address.js';
import { followLink } from '../model/hand-over.js';
import { t } from '../model/language.js';
import { html, useState } from '../vendor.js';
import { openSheet } from './sheet.js';

/**
 * A link to another address of the site. A tap takes the password along, but a copy of the link does not have it.
 * @param {string} origin
 * @param {View} content
 * @param {string} [kind] Its class.
 */
export function pageLink(origin, content = origin, kind) {
  const onClick = (/** @type {Event} */ event) => {
    event.preventDefault();
    followLink(origin);
  };
  return html`<a class=${kind} href=${origin} onClick=${onClick}>${content}</a>`;
}

/** @param {{ origin: string }} props */
export function QrCode({ origin }) {
  const [hasPicture, setHasPicture] = useState(true);
  return (
    hasPicture &&
    html`<img src="/qr.svg?address=${new URL(origin).host}" alt=${t('{url} as a QR code', { url: origin })} width="200" height="200"
      onError=${() => setHasPicture(false)} />`
  );
}

export const openShare = () =>
  openSheet(t('Open on another phone'), '', () => {
    const named = namedOrigin();
    return html`<div class="share">
      <${QrCode} origin=${numericOrigin()} />
      ${pageLink(numericOrigin())}
      ${named && html`<small>${t('For a bookmark that works whichever computer is on:')}</small>${pageLink(named)}`}
    </div>`;
  });
