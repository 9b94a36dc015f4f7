// Saving the form of a radio that somebody else has changed meanwhile.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { changeRadio } from '../model/library.js';
import { fakeNode } from './support/site.js';

const SHOWN = { name: 'Jazz', address: 'http://old.invalid/' };

test('a new name keeps the newer address', async () => {
  const requests = fakeNode({ radios: [{ name: 'Jazz', address: 'http://new.invalid/' }] });
  assert.ok(await changeRadio(SHOWN, 'Blues', SHOWN.address));
  assert.deepEqual(requests.slice(1), [
    ['radios/save', { name: 'Blues', address: 'http://new.invalid/' }],
    ['radios/delete', { name: 'Jazz' }],
  ]);
});

test('a deleted radio does not come back', async () => {
  const requests = fakeNode({ radios: [] });
  assert.ok(await changeRadio(SHOWN, SHOWN.name, SHOWN.address));
  await assert.rejects(changeRadio(SHOWN, SHOWN.name, 'http://new.invalid/'), /renamed or deleted/);
  assert.deepEqual(requests, [['radios', {}]]);
});
