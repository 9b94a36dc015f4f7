// The card that invites guests to wish for songs. The style prints it without the rest of the page.

import { namedOrigin, numericOrigin } from '../../model/address.js';
import { recall, remember } from '../../model/browser.js';
import { browserLanguage, LANGUAGES, loadLanguage, t } from '../../model/language.js';
import { notify, state } from '../../model/store.js';
import { html, useLayoutEffect, useState } from '../../vendor.js';
import { select } from '../fields.js';
import { button } from '../parts.js';
import { QrCode } from '../share.js';

/** @param {string} origin */
const code = origin => html`<${QrCode} origin=${origin} /><b>${origin}</b>`;

export function GuestCard() {
  const [named, { name, guests }] = [namedOrigin(), state.site];
  const [chosen, setChosen] = useState('en');
  const show = async (/** @type {string} */ language) => {
    if (!(await loadLanguage(language))) return notify('This language could not be loaded. Reload the page.');
    setChosen(language);
  };
  const choose = (/** @type {string} */ language) => {
    remember('card', language);
    show(language);
  };
  useLayoutEffect(() => {
    show(recall('card') || browserLanguage());
  }, []);
  return html`<header class="title"><h1>Card for guests</h1>${button(null, 'Print', () => print(), { class: 'filled' })}</header>
    ${!guests && html`<p class="note alert">Guests are switched off, so this card does not work yet.</p>`}
    ${select('Language of the card', chosen, choose, 'language', Object.entries(LANGUAGES))}
    <div id="guest-card" lang=${chosen} class="card">
      ${name && html`<p>${name}</p>`}
      <h1>${t('Wish for a song', {}, chosen)}</h1>
      <p>${t('Join our Wi-Fi, and scan this code.', {}, chosen)}</p>
      ${code(named || numericOrigin())}
      ${
        named &&
        html`<div class="spare"><p>${t('If your phone cannot open it, use this one.', {}, chosen)}</p>${code(numericOrigin())}</div>`
      }
    </div>`;
}
