// Sheets: the item that they are about, and taps while they open or close.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { state } from '../model/store.js';
import { closeSheet, dropStrayTap, openSheet, openSheetOf } from '../views/sheet.js';
import { partial } from './support/site.js';

/** @type {(view: any) => string} */
const textOf = view =>
  typeof view === 'string'
    ? view
    : [view?.props?.children ?? view]
        .flat()
        .filter(one => one !== view)
        .map(textOf)
        .join('');

test('a sheet shows its item as it is now, or says that it is gone', () => {
  let items = [{ id: 1, name: 'Early' }];
  openSheetOf(
    () => items.find(({ id }) => id === 1),
    ({ name }) => ({ title: name, content: `: rename ${name}` }),
  );
  items = [{ id: 1, name: 'Late' }];
  assert.equal(textOf(state.sheet?.()), 'Late: rename Late');
  items = [{ id: 2, name: 'Late' }];
  assert.equal(textOf(state.sheet?.()), 'LateThis is not there any more.');
});

test('the second tap of a double tap is dropped if the first has opened or closed a sheet', () => {
  /** @type {(timeStamp: number, clientY?: number, detail?: number) => boolean} */
  const arrives = (timeStamp, clientY = 500, detail = 1) => {
    let isDropped = false;
    const stop = () => (isDropped = true);
    dropStrayTap(
      partial({ type: 'click', timeStamp, clientX: 100, clientY, detail, preventDefault: stop, stopImmediatePropagation: stop }),
    );
    return !isDropped;
  };
  closeSheet();
  assert.ok(arrives(0) && arrives(180), 'nothing has changed');
  openSheet('Menu', '', () => null);
  assert.ok(!arrives(360));
  assert.ok(arrives(1000));
  closeSheet();
  assert.ok(!arrives(1180, 510));
  assert.ok(arrives(1200, 500, 0), 'a key');
  assert.ok(arrives(1300, 300), 'another place');
});
