// The addresses under which other phones reach the web page.

import { USUAL_PORT } from './node.js';
import { state } from './store.js';

/** The address that any running computer of the site answers, or null. Not every phone can look it up. */
export const namedOrigin = () => state.site.host_name && `http://${state.site.host_name}:${USUAL_PORT}`;

/** The IP address of the node. If this page was opened by a name or on the node's own computer, only the node knows it. */
export function numericOrigin() {
  const reported = state.peers.find(peer => peer.is_here)?.page;
  return !reported || /^(?!127\.)[\d.]+$/.test(location.hostname) ? location.origin : new URL(reported).origin;
}
