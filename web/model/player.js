// Schedules a station's Opus packets on the sound card, in sync with the rooms. It knows nothing of the node that they come from.
//
// Each packet becomes a buffer of its own, because an AudioWorklet and WebCodecs would need HTTPS.

import { now } from './browser.js';
import { CardClock, RATE, StationClock } from './clocks.js';

/** @typedef {{ decodeFrame(packet: Uint8Array): { channelData: Float32Array[], samplesDecoded: number }, free(): void }} Decoder */

const SLOT_MS = 20;
/** A buffer needs this many samples of notice. */
const NOTICE = 0.02 * RATE;
/** With an error of more samples than this, one sample is dropped or repeated in each slot. */
const NUDGE = 0.001 * RATE;
/** With an error of more samples than this, the sound jumps. */
const JUMP = 0.008 * RATE;
/** Packets must arrive this long before the card needs them, because they are fetched and scheduled only every few slots. */
const LEAST_AHEAD_MS = 120;
/** From a change of the queue until its sound is scheduled: an event, two requests and a timer. */
const REACTION_MS = 60;

/** The playback of one station. */
export class Player {
  clock = new StationClock();
  /** The packets that are not scheduled yet, by slot. @type {Map<number, Uint8Array>} */
  packets = new Map();
  /** The first slot to fetch next. */
  wanted = 0;
  /** How far live sound plays behind the rooms. */
  lagMs = 0;
  #card = new CardClock();
  /** @type {{ slot: number, packet: Uint8Array, start: number, source: AudioBufferSourceNode }[]} */
  #scheduled = [];
  #plan = -1;
  #isNewPlan = false;
  /** The first slot that is not scheduled. */
  #next = 0;
  /** The sample at which the scheduled sound ends. */
  #end = -Infinity;
  /** The station's time at the card's first sample. */
  #zeroMs = NaN;
  /** How many responses in a row came too late. */
  #lateResponses = 0;

  /**
   * @param {string} station
   * @param {AudioContext} context
   * @param {Decoder} decoder
   */
  constructor(station, context, decoder) {
    this.station = station;
    this.context = context;
    this.decoder = decoder;
  }

  /** The first sample of the card that can still be changed. */
  get #soonest() {
    return this.context.currentTime * RATE + NOTICE;
  }

  /** How long after a skip the new sound can be heard here. A Bluetooth headset needs longer than the rooms. */
  get noticeMs() {
    if (!this.#card.isSettled) return undefined;
    const soonestMs = this.#zeroMs + (this.#soonest * 1000) / RATE - this.lagMs;
    return Math.max(0, Math.ceil(soonestMs - (now() + this.clock.offsetMs) + REACTION_MS));
  }

  /**
   * Takes a response of GET /api/v1/sound. Returns true if the plan has changed, so that the sound must be fetched again at once.
   * @param {DataView} sound
   */
  handleSound(sound) {
    if (sound.getUint32(0) !== parseInt(this.station, 16)) return false;
    if (this.#plan !== sound.getUint32(4)) {
      [this.#plan, this.#isNewPlan, this.wanted] = [sound.getUint32(4), true, this.#scheduled[0]?.slot ?? this.#next];
      this.packets.clear();
      return true;
    }
    this.wanted = Number(sound.getBigUint64(8));
    for (let at = 16; at < sound.byteLength; at += 2 + sound.getUint16(at)) {
      this.packets.set(this.wanted++, new Uint8Array(sound.buffer, at + 2, sound.getUint16(at)));
    }
    if (this.#isNewPlan) this.#cancelOutdated();
    this.#isNewPlan = false;
    if (sound.byteLength > 16) this.#adjustLag();
    return false;
  }

  /**
   * Schedules the packets that are due within `aheadMs`.
   * @param {number} aheadMs
   * @param {number} earlierMs The user's correction.
   */
  schedule(aheadMs, earlierMs) {
    if (!this.clock.readings.length) return;
    this.#zeroMs = this.#card.read(this.context) + this.clock.offsetMs + earlierMs;
    const [soonest, isRunning] = [this.#soonest, this.context.state === 'running'];
    this.#scheduled = this.#scheduled.filter(({ start }) => start > soonest);
    for (const [slot, packet] of this.packets) {
      const due = Math.round(((slot * SLOT_MS + this.lagMs - this.#zeroMs) * RATE) / 1000);
      if (isRunning && due > soonest + (aheadMs * RATE) / 1000) break;
      this.packets.delete(slot);
      if (slot < this.#next || !isRunning) continue;
      this.#next = slot + 1;
      const { channelData, samplesDecoded } = this.decoder.decodeFrame(packet);
      const late = this.#end - due;
      if (!this.#card.isSettled || due < soonest || late > JUMP || !samplesDecoded) continue;
      const continues = late >= -JUMP && this.#end >= soonest - JUMP;
      const nudge = continues && Math.abs(late) > NUDGE ? Math.sign(late) : 0;
      const start = continues ? this.#end : due;
      this.#scheduled.push({ slot, packet, start, source: this.#play(channelData, start, samplesDecoded - nudge) });
    }
  }

  stop() {
    for (const { source } of this.#scheduled) source.stop();
  }

  /** Stops the scheduled sound that the new plan replaces. A hidden page would otherwise miss a whole announcement. */
  #cancelOutdated() {
    const from = this.#scheduled.findIndex(
      ({ slot, packet, start }) => start > this.#soonest && packet.join() !== this.packets.get(slot)?.join(),
    );
    if (from < 0) return;
    const outdated = this.#scheduled.splice(from);
    for (const { source } of outdated) source.stop();
    [this.#next, this.#end] = [outdated[0].slot, outdated[0].start];
  }

  /** Live sound is known only one buffer ahead. If the card needs more notice than that, late is better than silent. */
  #adjustLag() {
    const lackingMs = LEAST_AHEAD_MS - (this.wanted * SLOT_MS - this.#zeroMs - (this.#soonest * 1000) / RATE);
    this.#lateResponses = lackingMs > this.lagMs && this.#card.isSettled ? this.#lateResponses + 1 : 0;
    if (this.#lateResponses >= 10) this.lagMs = 100 * Math.ceil(lackingMs / 100 + 0.5);
    else if (lackingMs < -LEAST_AHEAD_MS) this.lagMs = 0;
  }

  /**
   * A buffer that starts on a whole sample joins the previous one exactly.
   * @param {Float32Array[]} channels
   * @param {number} start
   * @param {number} length
   */
  #play(channels, start, length) {
    const buffer = this.context.createBuffer(2, length, RATE);
    channels.forEach((samples, n) =>
      buffer
        .getChannelData(n)
        .fill(samples[samples.length - 1])
        .set(samples.subarray(0, length)),
    );
    const source = new AudioBufferSourceNode(this.context, { buffer });
    source.connect(this.context.destination);
    source.start(start / RATE);
    this.#end = start + length;
    return source;
  }
}
