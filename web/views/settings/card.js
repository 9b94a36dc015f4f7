// The card that invites guests to wish for songs. The style prints it without the rest of the page.

import { namedOrigin, numericOrigin } from '../../model/address.js';
import { state } from '../../model/store.js';
import { html } from '../../vendor.js';
import { button } from '../parts.js';
import { QrCode } from '../share.js';

/** @param {string} origin */
const code = origin => html`<${QrCode} origin=${origin} /><b>${origin}</b>`;

export function GuestCard() {
  const [named, { name, guests }] = [namedOrigin(), state.site];
  return html`<header class="title"><h1>Card for guests</h1>${button(null, 'Print', () => print(), { class: 'filled' })}</header>
    ${!guests && html`<p class="note alert">Guests are switched off, so this card does not work yet.</p>`}
    <div id="guest-card" class="card">
      ${name && html`<p>${name}</p>`}
      <h1>Wish for a song</h1>
      <p>Join our Wi-Fi, and scan this code.</p>
      ${code(named || numericOrigin())}
      ${named && html`<div class="spare"><p>If your phone cannot open it, use this one.</p>${code(numericOrigin())}</div>`}
    </div>`;
}
