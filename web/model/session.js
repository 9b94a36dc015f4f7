// What this browser may do.

import { call } from './node.js';
import { get } from './requests.js';
import { state, update } from './store.js';

/** Where the node sees this browser. */
export const client = { address: '', network: '' };

/** Asks the node. Throws if it does not let this browser in. */
export async function readRole() {
  const { role, may_read, wish_limit, may_upload, address, network } = await call(get('me'));
  Object.assign(client, { address, network });
  update({ role, mayRead: may_read, wishLimit: wish_limit, mayUpload: may_upload, lock: state.lock === 'wanted' ? 'wanted' : null });
}
