// The addresses under which other phones reach the web page.

import { USUAL_PORT } from './node.js';
import { state } from './store.js';

/** The address that any running computer of the site answers, or null. Not every phone can look it up. */
export const namedOrigin = () => state.site.host_name && `http://${state.site.host_name}:${USUAL_PORT}`;

/** The IP address of the node. If this page was opened by a name or on the node's own computer, only the node knows it. */
export function numericOrigin() {
  const reported = state.peers.find(peer => peer.is_here)?.page;
  if (!reported || /^(?!127\.)[\d.]+$/.test(location.hostname)) return location.origin;
  // The node reports its station's port, which can change at a restart.
  return Object.assign(new URL(reported), location.port === String(USUAL_PORT) && { port: location.port }).origin;
}
