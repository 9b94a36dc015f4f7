// Request signatures. A node's `Verifier` (crates/wire/src/signature.rs) has accepted both of these, with this password and nonce.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { handOver, takeHandOver } from '../model/hand-over.js';
import { handleSignOuts, password, setPassword, sign, signInId } from '../model/signing.js';

const PASSWORD = '76a8aw037hyhtc3q';
const NONCE = '753cc0a05da8c0c63a22982f00007ef0';

test('a signature covers the escaped query', context => {
  context.mock.method(crypto, 'getRandomValues', () => new Uint8Array(8).fill(1));
  setPassword(PASSWORD);
  const url = new URL('http://127.0.0.1/api/v1/queue?find=für');
  const tag = '9ca44053eb0d47a5a79e7f5226454d2eb9136d3c51b9e5e4844b6f0d31ac6aa2';
  assert.equal(sign('GET', url, NONCE), `${url}&signature=${NONCE}.0101010101010101..${tag}`);
});

test('a signature covers the body as UTF-8', context => {
  context.mock.method(crypto, 'getRandomValues', () => new Uint8Array(8).fill(2));
  setPassword(PASSWORD);
  const url = new URL('http://127.0.0.1/api/v1/site/name');
  const hash = 'f305cea6696fc4a272c749f9312185b4043a74b72b54e5e2c481a12adaef4e01';
  const tag = 'b47677c97c23b8c0c6eec2456cfa8df7b41c6f7a58311aea1a5fb6e7c6686a80';
  assert.equal(sign('POST', url, NONCE, '{"name":"Café"}'), `${url}?signature=${NONCE}.0202020202020202.${hash}.${tag}`);
});

test('the same request gets a new signature each time', () => {
  const url = new URL('http://127.0.0.1/api/v1/me');
  assert.notEqual(sign('GET', url, NONCE), sign('GET', url, NONCE));
});

test('a password is accepted in any case and grouping, and with letters for digits', () => {
  setPassword(' AbO-Il 9 ');
  assert.equal(password, 'ab0119');
});

test('a sign-out reaches the address to which the password was handed over', () => {
  setPassword(PASSWORD);
  const id = signInId;
  handOver('http://127.0.0.2:7777');
  setPassword('');
  takeHandOver();
  assert.deepEqual([password, signInId], [PASSWORD, id]);
  assert.ok(handleSignOuts(['another', id]));
});

test('entering the password again keeps the id, unless that has been signed out', () => {
  setPassword(PASSWORD, 'first');
  setPassword(PASSWORD);
  assert.ok(!handleSignOuts(['another']));
  assert.ok(handleSignOuts(['first']));

  setPassword(PASSWORD);
  assert.ok(!handleSignOuts(['first']));
  assert.ok(!handleSignOuts(['first']));
  assert.equal(password, PASSWORD);
});
