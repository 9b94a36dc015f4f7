// The web page's entry point. `model/` holds the state and talks to the nodes; `views/` turns the state into elements.

import { connect } from './model/events.js';
import { reportFailover, takeHandOver } from './model/hand-over.js';
import { browserLanguage, loadLanguage } from './model/language.js';
import { startListening } from './model/listening.js';
import { followAddress, leaveGuard } from './model/route.js';
import { recallPassword } from './model/signing.js';
import { subscribe, update } from './model/store.js';
import { html, render } from './vendor.js';
import { App } from './views/app.js';

function arrive() {
  const handOver = takeHandOver();
  followAddress();
  if (handOver?.wasListening) startListening();
  return handOver;
}

subscribe(() => render(html`<${App} />`, /** @type {HTMLElement} */ (document.getElementById('app'))));
history.scrollRestoration = 'manual';
await loadLanguage(browserLanguage());
document.getElementById('unloaded')?.remove();
recallPassword();
const handOver = arrive();
// The language of the message depends on the role.
connect().then(() => handOver?.isFailover && reportFailover(handOver.unsent));
addEventListener('popstate', leaveGuard);
// Scanning the QR code in an open page changes only the part of the address that has the password.
addEventListener('hashchange', () => arrive() && connect());
addEventListener('storage', () => {
  if (!recallPassword()) return;
  update({ sheet: null });
  connect();
});
document.addEventListener('visibilitychange', connect);
