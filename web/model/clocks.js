// Estimates of the station's clock and of the sound card's clock, both relative to the page's clock.

import { now } from './browser.js';

/** The samples in a second of the card's clock. */
export const RATE = 48000;
/** What a browser reports about a sound card in its first moments is wrong. */
const SETTLED_S = 0.3;
/** Safari reports the output's latency only since 18.4. */
const USUAL_LATENCY_S = 0.04;

/** The station's clock, estimated as in NTP from the recent reading with the shortest round trip. */
export class StationClock {
  /** @type {{ tripMs: number, offsetMs: number }[]} */
  readings = [];

  /**
   * @param {number} stationMs The station's time in a response.
   * @param {number} askedAt
   * @param {number} answeredAt
   */
  add(stationMs, askedAt, answeredAt) {
    const reading = { tripMs: answeredAt - askedAt, offsetMs: stationMs - (askedAt + answeredAt) / 2 };
    // The page's clock stands still while a phone sleeps, which invalidates the earlier readings.
    const agreeing = this.readings.filter(({ tripMs, offsetMs }) => Math.abs(offsetMs - reading.offsetMs) < tripMs + reading.tripMs + 5);
    this.readings = [...agreeing.slice(-15), reading];
  }

  /** How far the station's clock is ahead of the page's. It needs at least one reading. */
  get offsetMs() {
    return this.readings.reduce((best, reading) => (reading.tripMs < best.tripMs ? reading : best)).offsetMs;
  }
}

/** Only Chromium includes the output's latency in `getOutputTimestamp`. It rounds `outputLatency` to 8 ms, so that is no substitute. */
const hasTrueTimestamps = () => /Chrome\//.test(navigator.userAgent);

/** The sound card's clock. Its readings form a sawtooth that is one buffer high. Its top agrees with a recording in Chromium, and its middle in Firefox. */
export class CardClock {
  /** @type {number[]} */
  #readings = [];

  get isSettled() {
    return this.#readings.length >= 10;
  }

  /**
   * Takes a reading, and returns when the card's first sample was heard.
   * @param {AudioContext} context
   */
  read(context) {
    if (context.state !== 'running' || context.currentTime < SETTLED_S) this.#readings = [];
    const { contextTime, performanceTime = 0 } = context.getOutputTimestamp();
    const heardS = context.currentTime - (context.outputLatency ?? USUAL_LATENCY_S);
    const startMs = hasTrueTimestamps() && contextTime ? performanceTime - contextTime * 1000 : now() - heardS * 1000;
    const share = hasTrueTimestamps() ? 0.9 : 0.5;
    this.#readings = [...this.#readings.slice(-49), startMs];
    return [...this.#readings].sort((one, other) => one - other)[Math.floor(this.#readings.length * share)];
  }
}
