// Replacing and removing a dead computer.

/** @import { Source, Speaker } from '../model/types.js' */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { forgetFolders } from '../model/removal.js';
import { mayReplace } from '../model/settings/site.js';
import { fakeNode, partial, room } from './support/site.js';

/** @type {(online: boolean, resident?: boolean) => Speaker} */
const speaker = (online, resident = true) => partial({ id: 'speaker', online, resident });
/** @type {(folder: string) => Source} */
const source = folder => partial({ computer: 'Bar', folder });

test('only a single running resident replaces a speaker, and only the one offline speaker of a room', () => {
  const rooms = [
    room('New', { speakers: [speaker(true)] }),
    room('Laptop', { speakers: [speaker(true, false)] }),
    room('Half', { speakers: [speaker(true), speaker(false)] }),
    room('Both', { speakers: [speaker(false), speaker(false)] }),
    room('Dead', { speakers: [speaker(false)] }),
  ];
  const offered = rooms.map(one => rooms.filter(other => mayReplace(one, other)).map(({ name }) => name));
  assert.deepEqual(offered, [['Half', 'Dead'], [], [], [], []]);
});

test('a folder that was not shown stops the removal', async () => {
  const requests = fakeNode({ sources: [source('/a'), source('/b')], total: 0 });
  await assert.rejects(forgetFolders('Bar', { sources: [source('/a')], songs: 0 }), /has changed/);
  assert.deepEqual(requests, [['library/away?computer=Bar&limit=1', {}]]);
});
