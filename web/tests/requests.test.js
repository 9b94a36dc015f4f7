// The paths of requests, and their repetition.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { command } from '../model/commands.js';
import { get, post, postEmpty, postFile, withRange, withStation } from '../model/requests.js';

test('parameters are escaped in the path and in the query', () => {
  assert.equal(
    withRange(get('library/albums/{id}', { id: 'a/$&?' }), 0, 60).path,
    '/api/v1/library/albums/a%2F%24%26%3F?offset=0&limit=60',
  );
  assert.equal(postEmpty('/dismiss', { name: 'R&B +1' }).path, '/dismiss?name=R%26B%20%2B1');
});

test('a list repeats its name, and a flag is sent only if it is on', () => {
  const parameters = { room: ['a', 'b'], days: undefined, replace: false, replace_types: true };
  assert.equal(postFile('schedule/import', new Blob([]), parameters).path, '/api/v1/schedule/import?room=a&room=b&replace_types');
});

test('a station is addressed by its name, or by a dash', () => {
  assert.equal(withStation(get('queue', { around: 0 }), 'a/b').path, '/api/v1/stations/a%2Fb/queue?around=0');
  assert.equal(withStation(post('next'), null).path, '/api/v1/stations/-/next');
});

test('a command whose response is lost is repeated with the same id', async () => {
  /** @type {string[]} */
  const bodies = [];
  globalThis.fetch = async (_url, options) => {
    if (options?.body) {
      bodies.push(await new Response(options.body).text());
      if (bodies.length === 1) throw new TypeError('the connection was lost');
    }
    return new Response('{"done":true}');
  };
  assert.deepEqual(await command(post('next')), { done: true });
  assert.match(bodies[0], /^\{"id":"[0-9a-f]{16}"\}$/);
  assert.deepEqual(bodies, [bodies[0], bodies[0]]);
});
