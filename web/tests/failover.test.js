// Failover to another node, and the move to its address.

/** @import { Speaker } from '../model/types.js' */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { command } from '../model/commands.js';
import { findNode, nodeOrigin } from '../model/node.js';
import { post } from '../model/requests.js';
import { toStation } from '../model/stations.js';
import { state, update } from '../model/store.js';
import { partial, room, show, station } from './support/site.js';

const [HOME, TERRACE] = [location.origin, 'http://127.0.0.2:8000'];

/** The timers that have not fired yet. @type {{ at: number, run: () => void }[]} */
let timers = [];
let clockMs = 0;
Object.assign(globalThis, {
  setTimeout: (/** @type {() => void} */ run, /** @type {number} */ ms) => void timers.push({ at: clockMs + ms, run }),
});

/** @param {number} seconds */
async function pass(seconds) {
  for (const end = clockMs + 1000 * seconds; clockMs < end; clockMs += 100) {
    const due = timers.filter(({ at }) => at <= clockMs);
    timers = timers.filter(timer => !due.includes(timer));
    for (const { run } of due) run();
    await new Promise(setImmediate);
  }
}

/** What each origin answers. One that is not listed is off. @type {Record<string, () => Response>} */
const nodes = {};
/** The URL and the id of each command that was sent. @type {{ url: string, id: string }[]} */
const sent = [];
globalThis.fetch = async (/** @type {unknown} */ url, /** @type {RequestInit | undefined} */ options) => {
  if (options?.body) sent.push({ url: String(url), id: (await new Response(options.body).json()).id });
  return nodes[new URL(String(url)).origin]();
};
const done = () => new Response('{}');

// A page has one life, so the steps share its state.
test('failover', async context => {
  /** @type {Speaker} */
  const speaker = partial({ page: `${TERRACE}/`, node: 'a1' });
  show({
    rooms: [room('Bar'), room('Terrace', { station: 'Jazz', speakers: [speaker] })],
    stations: [station(null), station('Jazz')],
  });

  await context.test('a proxy that answers for a dead node is an outage, and HTTPS keeps the page there', async () => {
    location.protocol = 'https:';
    Object.assign(nodes, { [HOME]: () => new Response('Bad Gateway', { status: 502 }), [TERRACE]: done });
    findNode();
    await pass(20);
    assert.match(state.outage, /Trying again/);
    assert.deepEqual([nodeOrigin(), location.hostname], [HOME, '127.0.0.1']);
    nodes[HOME] = done;
    await pass(2);
    assert.equal(state.outage, '');
    location.protocol = 'http:';
  });

  await context.test('an edit that times out at a node which is still there gets the time that a slow disk needs', async () => {
    const quick = globalThis.fetch;
    globalThis.fetch = async (url, options) => {
      const response = await quick(url, options);
      if (!options?.body) return response;
      return new Promise((resolve, reject) => {
        setTimeout(() => resolve(response), 40000);
        options.signal?.addEventListener('abort', () => reject(options.signal?.reason));
      });
    };
    const response = command(post('site/undo', {}));
    await pass(60);
    assert.deepEqual(await response, {});
    const [first, ...repeated] = sent.splice(0);
    assert.deepEqual(repeated, [first]);
    globalThis.fetch = quick;
  });

  await context.test('a command is repeated under its id, for the station that it was meant for', async () => {
    delete nodes[HOME];
    const response = command(toStation(post('pause')));
    await pass(1);
    assert.deepEqual(await response, {});
    assert.deepEqual(sent.at(-1), { url: `${TERRACE}/api/v1/stations/-/pause?node=a1`, id: sent[0].id });
    assert.equal(sent.length, 2);
    assert.equal(state.chosen?.station, '');
  });

  await context.test('the page does not move to a node that answers only briefly', async () => {
    await pass(2);
    delete nodes[TERRACE];
    findNode();
    await pass(20);
    assert.match(state.outage, /Cannot reach/);
    assert.equal(location.origin, HOME);
  });

  await context.test('the page moves once its form is closed', async () => {
    update({ sheet: () => null });
    nodes[TERRACE] = done;
    await pass(20);
    assert.deepEqual([state.outage, location.origin], ['', HOME]);
    update({ sheet: null });
    await pass(5);
    assert.equal(location.origin, TERRACE);
  });
});
