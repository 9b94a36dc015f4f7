// The message that confirms an edit.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { confirmChange } from '../model/edits.js';
import { state, update } from '../model/store.js';

test('a phone that an edit turns into a guest’s is offered no Undo, whichever it learns first', () => {
  const confirm = () => confirmChange('Saved the setting', { change: '01' });
  update({ role: 'staff' });
  confirm();
  assert.equal(state.toast?.action?.label, 'Undo');
  update({ role: 'guest' });
  assert.deepEqual(state.toast, { text: 'Saved the setting' });
  confirm();
  assert.deepEqual(state.toast, { text: 'Saved the setting' });
});
