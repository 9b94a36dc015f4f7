// What this browser may do.

import { call } from './node.js';
import { get } from './requests.js';
import { state, update } from './store.js';

/** Asks the node. Throws if it does not let this browser in. */
export async function readRole() {
  const { role, wish_limit, may_upload } = await call(get('me'));
  update({ role, wishLimit: wish_limit, mayUpload: may_upload, lock: state.lock === 'wanted' ? 'wanted' : null });
}
