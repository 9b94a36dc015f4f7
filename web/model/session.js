// What this browser may do.

import { call } from './node.js';
import { get } from './requests.js';
import { state, update } from './store.js';

/** Where the node sees this browser, and how the ids of its wishes end if it is a guest's. */
export const client = { address: '', network: '', wish_tag: '' };

/** Asks the node. Throws if it does not let this browser in. */
export async function readRole() {
  const { role, may_read, wish_limit, may_upload, address, network, wish_tag } = await call(get('me'));
  Object.assign(client, { address, network, wish_tag });
  update({ role, mayRead: may_read, wishLimit: wish_limit, mayUpload: may_upload, lock: state.lock === 'wanted' ? 'wanted' : null });
}
