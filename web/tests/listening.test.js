// "Listen here" through a skip, in virtual time.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { handleQueueChange, startListening, toggleListening } from '../model/listening.js';

const SLOT_MS = 20;
/** A skip replaces the sound from this many slots after the one that is heard, unless the page asks for more. */
const NOTICE_SLOTS = 9;

let clockMs = 1000;
let latencyS = 0;
let askedSlots = 0;
/** @type {{ at: number, run: () => void }[]} */
let timers = [];
/** The first slot of each song. A packet is the number of its song, and the plan's number is that of the last. */
const songs = [0];
/** The song that the card plays in each slot. @type {Map<number, number>} */
const played = new Map();
const heardSlot = () => Math.floor(clockMs / SLOT_MS);

class Card {
  state = 'running';
  outputLatency = latencyS;
  get currentTime() {
    return clockMs / 1000;
  }
  getOutputTimestamp = () => ({});
  close() {}
  createBuffer() {
    const samples = new Float32Array(1);
    return { samples, getChannelData: () => samples };
  }
}

class Source {
  slot = 0;
  /**
   * @param {Card} card
   * @param {{ buffer: { samples: Float32Array } }} options
   */
  constructor(card, { buffer }) {
    this.card = card;
    this.song = buffer.samples[0];
  }
  connect() {}
  /** @param {number} atS */
  start(atS) {
    this.slot = Math.round(((atS + this.card.outputLatency) * 1000) / SLOT_MS);
    played.set(this.slot, this.song);
  }
  stop() {
    played.delete(this.slot);
  }
}

class OpusDecoder {
  free() {}
  /** @param {Uint8Array} packet */
  decodeFrame = packet => ({ channelData: [Float32Array.from(packet)], samplesDecoded: 960 });
}

/** @param {string} url */
async function respond(url) {
  const { pathname, searchParams } = new URL(url, location.origin);
  if (pathname.endsWith('/time')) return new Response(JSON.stringify({ station: '1', heard_us: clockMs * 1000 }));
  askedSlots = Math.ceil(Number(searchParams.get('notice_ms')) / SLOT_MS);
  const first = Number(searchParams.get('from')) || heardSlot();
  const slots = Array.from({ length: Math.max(0, heardSlot() + 200 - first) }, (_, n) => first + n);
  const bytes = new Uint8Array([...Array(16), ...slots.flatMap(slot => [0, 1, songs.filter(start => start <= slot).length])]);
  const header = new DataView(bytes.buffer);
  header.setUint32(0, 1);
  header.setUint32(4, songs.length);
  header.setBigUint64(8, BigInt(first));
  return new Response(bytes);
}

Object.assign(performance, { now: () => clockMs });
Object.assign(globalThis, {
  window: { 'opus-decoder': { OpusDecoder } },
  AudioContext: Card,
  AudioBufferSourceNode: Source,
  fetch: respond,
  setTimeout: (/** @type {() => void} */ run, /** @type {number} */ ms) => void timers.push({ at: clockMs + ms, run }),
});

/** @param {number} ms */
async function pass(ms) {
  for (const end = clockMs + ms; clockMs < end; clockMs += 10) {
    const due = timers.filter(({ at }) => at <= clockMs);
    timers = timers.filter(timer => !due.includes(timer));
    for (const { run } of due) run();
    for (let turn = 0; turn < 4; turn++) await new Promise(setImmediate);
  }
}

/** Skips six times, and checks that each song is heard from its first slot. */
async function skipWhileListening() {
  await startListening();
  await pass(1000);
  for (const heldBackMs of [0, 0, 0, 30, 60, 90]) {
    await pass(590);
    if (heldBackMs) handleQueueChange();
    await pass(heldBackMs);
    const cut = heardSlot() + Math.max(NOTICE_SLOTS, askedSlots);
    const song = songs.push(cut);
    if (!heldBackMs) handleQueueChange();
    await pass(500);
    const around = Array.from({ length: 20 }, (_, n) => played.get(cut - 5 + n));
    assert.deepEqual(around, [...Array(5).fill(song - 1), ...Array(15).fill(song)]);
  }
  toggleListening();
}

test('a song that somebody skips to is heard from its first slot, even if only the change before it had an event', async () => {
  latencyS = 0.08;
  await skipWhileListening();
  assert.ok(askedSlots <= NOTICE_SLOTS);
});

test('a page with a Bluetooth headset asks for enough notice to lose no note', async () => {
  latencyS = 0.26;
  await skipWhileListening();
});
