// "Listen here": feeds a `Player` with the time and the sound of the node's station, from whichever node the page is using.

/** @import { Decoder, Player } from './player.js' */

import { now, remember, sleep } from './browser.js';
import { RATE } from './clocks.js';
import { t } from './language.js';
import { fetchOnce, findNode, nodeOrigin, PROBE_MS, Refusal } from './node.js';
import { get, withUniqueUrl } from './requests.js';
import { notify, state, update } from './store.js';

/** @typedef {{ context: AudioContext, decoder?: Decoder, player?: Player }} Session */

/** Little is scheduled ahead, so that a skip is heard at once. The timers of a hidden page are slow, so it needs more. */
const aheadMs = () => (document.hidden ? 8000 : 400);

const REFUSED_MS = 1000;
/** Whether the node has reported that its station has no sound to ask for. A hidden page would not notice that reports have stopped. */
const isOffAir = () => !document.hidden && !state.site.stations.some(station => station.is_here && station.on_air);

/** @type {Session | null} */
let session = null;
/** Ends the pause between two requests for sound. @type {(value?: unknown) => void} */
let wake = () => {};
let changedAt = 0;

/**
 * Pauses are cut short just after a change of the queue, because the node holds back the event of a further one for a moment.
 * @param {number} usualMs
 */
const pauseBriefly = usualMs => sleep(now() - changedAt < 300 ? 20 : usualMs);

/** A skip replaces sound that is about to be heard, so there is no time to wait for the next poll. */
export function handleQueueChange() {
  changedAt = now();
  wake();
}

/** Call this within a tap, or the browser may not allow sound. */
export function toggleListening() {
  if (!session) return startListening();
  // A page that took over from another one starts suspended.
  if (session.context.state !== 'running') return session.context.resume();
  stopListening();
}

/** @param {number} earlierMs */
export function setEarlier(earlierMs) {
  update({ earlierMs });
  remember('earlier', String(earlierMs));
}

export async function startListening() {
  // Otherwise an iPhone's mute switch silences it.
  if ('audioSession' in navigator) Object.assign(/** @type {object} */ (navigator.audioSession), { type: 'playback' });
  /** @type {Session} */
  const own = (session = { context: new AudioContext({ sampleRate: RATE, latencyHint: 'playback' }) });
  own.context.onstatechange = report;
  report();
  // The player is left out of the page's first load, like the decoder.
  const module = await import('./player.js').catch(() => undefined);
  const decoder = (own.decoder = await loadDecoder().catch(() => undefined));
  // Listening was stopped while the decoder was loading.
  if (session !== own) return decoder?.free();
  if (!module || !decoder) {
    stopListening();
    return notify(t('This browser cannot play in sync. To listen in any media player, open {url}', { url: `${nodeOrigin()}/stream.opus` }));
  }
  repeat(
    own,
    () => readTime(own, station => new module.Player(station, own.context, decoder)),
    () => sleep((own.player?.clock.readings.length ?? 0) < 4 ? 200 : 1000),
  );
  // Live sound is never far ahead.
  repeat(
    own,
    () => own.player && fetchSound(own.player),
    () => new Promise(resolve => pauseBriefly((own.player?.packets.size ?? 0) < 50 ? 50 : 250).then((wake = resolve))),
  );
  repeat(
    own,
    () => own.player?.schedule(aheadMs(), state.earlierMs),
    () => pauseBriefly(40),
  );
}

function stopListening() {
  session?.context.close();
  session?.decoder?.free();
  session = null;
  report();
}

function report() {
  update({ listening: session && { isRunning: session.context.state === 'running', lagMs: session.player?.lagMs ?? 0 } });
}

/** @returns {Promise<Decoder>} */
async function loadDecoder() {
  if (!('opus-decoder' in window)) {
    await new Promise((onload, onerror) =>
      document.head.append(Object.assign(document.createElement('script'), { src: '/opus-decoder.js', onload, onerror })),
    );
  }
  const decoder = new (Reflect.get(window, 'opus-decoder').OpusDecoder)({ preSkip: 0 });
  await decoder.ready;
  return decoder;
}

/**
 * Repeats `work` for as long as the session lasts. The player has ten seconds of packets, which is enough to find another node.
 * @param {Session} own
 * @param {() => unknown} work
 * @param {() => Promise<unknown>} pause
 */
async function repeat(own, work, pause) {
  while (session === own) {
    try {
      await work();
    } catch (error) {
      // A hidden page does not watch its event stream for the loss.
      await (error instanceof Refusal ? awaitMusic(own) : findNode());
    }
    await pause();
  }
}

/** @param {Session} own */
async function awaitMusic(own) {
  do await sleep(REFUSED_MS);
  while (session === own && isOffAir());
}

/**
 * @param {Session} own
 * @param {(station: string) => Player} newPlayer
 */
async function readTime(own, newPlayer) {
  const began = now();
  performance.clearResourceTimings();
  const response = await fetchOnce(withUniqueUrl(get('time')), { timeoutMs: PROBE_MS });
  const { station, heard_us } = await response.json();
  if (!own.player || own.player.station !== station) {
    own.player?.stop();
    own.player = newPlayer(station);
  }
  // The browser's own timestamps leave out the time that it took to connect.
  const [timing] = /** @type {PerformanceResourceTiming[]} */ (performance.getEntriesByName(response.url));
  const [askedAt, answeredAt] = timing?.requestStart ? [timing.requestStart, timing.responseStart] : [began, now()];
  own.player.clock.add(heard_us / 1000, askedAt, answeredAt);
}

/** @param {Player} player */
async function fetchSound(player) {
  const request = get('sound', { station: player.station, from: player.wanted, notice_ms: player.noticeMs });
  const response = await fetchOnce(request, { timeoutMs: PROBE_MS });
  if (player.handleSound(new DataView(await response.arrayBuffer()))) await fetchSound(player);
  if (player.lagMs !== state.listening?.lagMs) report();
}
