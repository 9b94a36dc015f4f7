// The web page's entry point. `model/` holds the state and talks to the nodes; `views/` turns the state into elements.

import { connect } from './model/events.js';
import { takeHandOver } from './model/hand-over.js';
import { startListening } from './model/listening.js';
import { followAddress } from './model/route.js';
import { subscribe } from './model/store.js';
import { html, render } from './vendor.js';
import { App } from './views/app.js';

function arrive() {
  const handOver = takeHandOver();
  followAddress();
  if (handOver?.wasListening) startListening();
  return handOver !== null;
}

subscribe(() => render(html`<${App} />`, /** @type {HTMLElement} */ (document.getElementById('app'))));
history.scrollRestoration = 'manual';
arrive();
connect();
// Scanning the QR code in an open page changes only the part of the address that has the password.
addEventListener('hashchange', () => arrive() && connect());
document.addEventListener('visibilitychange', connect);
