// Playback in the browser, in sync with the rooms. It fetches packets ahead of time, reads the clock once a second, and schedules buffers.
//
// Three clocks meet: the station's, which counts slots of 20 ms; the page's; and the sound card's, which counts samples. An AudioWorklet and
// WebCodecs would need HTTPS.

const [RATE, SLOT_MS] = [48000, 20];
/** So many ms are scheduled ahead: little, so that a skip is heard; but timers are slow where nobody looks. */
const aheadMs = () => document.hidden ? 8000 : 400;
/** What a browser says of a sound card before so many seconds is wrong. */
const SETTLED_S = 0.3;
/** A buffer needs so many samples of notice. */
const NOTICE = 0.02 * RATE;
/** Off by more samples than these, one is dropped or repeated in each slot; and by more than those, the sound jumps. */
const [NUDGE, JUMP] = [0.001 * RATE, 0.008 * RATE];
/** Packets have to be here so many ms before the card needs them: they are fetched, and then scheduled, every few slots. */
const LEAST_AHEAD_MS = 120;

/** Everything about listening here; null while nobody does. */
let here = null;
let decoderScript = null;

async function makeDecoder() {
  decoderScript ??= new Promise((onload, onerror) => {
    document.head.append(make('script', { src: '/opus-decoder.js', nonce: '{{nonce}}', onload, onerror }));
  });
  await decoderScript;
  const decoder = new window['opus-decoder'].OpusDecoder({ preSkip: 0 });
  await decoder.ready;
  return decoder;
}

const fetchSoon = path => fetch(path, { cache: 'no-store', signal: AbortSignal.timeout(PROBE_TIMEOUT) });

/** As NTP does. The browser's own stamps leave out the time that the connection took. */
async function askTime(player) {
  const path = await signed('GET', `/api/v1/time?${randomId()}`);
  const began = now();
  performance.clearResourceTimings();
  const answer = await fetchSoon(path);
  const { station, heard_us } = await answer.json();
  if (!answer.ok) return;
  const [timing] = performance.getEntriesByName(answer.url);
  const [asked, answered] = timing?.requestStart ? [timing.requestStart, timing.responseStart] : [began, now()];
  if (station !== player.station) Object.assign(player, { station, times: [], packets: new Map(), scheduled: [], fetched: 0, next: 0 });
  const time = { trip: answered - asked, offset: heard_us / 1000 - (asked + answered) / 2 };
  // A page's clock stands still while a phone sleeps.
  const agrees = other => Math.abs(other.offset - time.offset) < other.trip + time.trip + 5;
  player.times = [...player.times.filter(agrees).slice(-15), time];
}

/** The first sample of the card that can still be changed. */
const soonestOf = player => player.context.currentTime * RATE + NOTICE;

async function fetchPackets(player, isNewPlan = false) {
  const { station, packets } = player;
  if (!station) return;
  const answer = await fetchSoon(await signed('GET', `/api/v1/sound?station=${station}&from=${player.fetched}`));
  const view = new DataView(await answer.arrayBuffer());
  if (!answer.ok || view.getUint32(0) !== parseInt(player.station, 16)) return;
  let slot = Number(view.getBigUint64(8));
  if (player.plan !== view.getUint32(4)) {
    player.plan = view.getUint32(4);
    packets.clear();
    player.fetched = player.scheduled[0]?.slot ?? player.next;
    return fetchPackets(player, true);
  }
  for (let at = 16; at < view.byteLength; at += 2 + view.getUint16(at)) {
    packets.set(slot++, new Uint8Array(view.buffer, at + 2, view.getUint16(at)));
  }
  player.fetched = slot;
  if (isNewPlan) takeBack(player);
  if (view.byteLength > 16) allowForLiveSound(player);
}

/** Stops what is scheduled and no longer true: a hidden page would miss a whole announcement. */
function takeBack(player) {
  const isSame = (one, other) => one.length === other?.length && one.every((byte, at) => byte === other[at]);
  const from = player.scheduled.findIndex(({ slot, packet, start }) => start > soonestOf(player) && !isSame(packet, player.packets.get(slot)));
  if (from < 0) return;
  const untrue = player.scheduled.splice(from);
  untrue.forEach(({ source }) => source.stop());
  [player.next, player.end] = [untrue[0].slot, untrue[0].start];
}

/** Live sound is known only a buffer ahead. Where that is less than the card needs, late is better than silent. */
function allowForLiveSound(player) {
  const lacking = LEAST_AHEAD_MS - (player.fetched * SLOT_MS - player.zero - soonestOf(player) * 1000 / RATE);
  player.short = lacking > player.lag && player.zeros.length >= 10 ? player.short + 1 : 0;
  const lag = player.short >= 10 ? 100 * Math.ceil(lacking / 100 + 0.5) : lacking < -LEAST_AHEAD_MS ? 0 : player.lag;
  if (lag === player.lag) return;
  player.lag = lag;
  showHere();
}

/** When the card's sample 0 was heard, on the page's clock. Chromium's word is a sawtooth, a buffer high, whose top agrees with a recording. */
function cardZero(player) {
  const { context } = player;
  const { contextTime, performanceTime } = context.getOutputTimestamp();
  const heard = context.currentTime - context.baseLatency - (context.outputLatency ?? 0.04);
  const zero = context.outputLatency && contextTime ? performanceTime - contextTime * 1000 : now() - heard * 1000;
  player.zeros = [...player.zeros.slice(-49), zero];
  return [...player.zeros].sort((one, other) => one - other)[Math.floor(player.zeros.length * 0.9)];
}

function schedule(player) {
  const { context, packets, times } = player;
  if (!times.length) return;
  if (context.state !== 'running' || context.currentTime < SETTLED_S) player.zeros = [];
  const { offset } = times.reduce((best, time) => time.trip < best.trip ? time : best);
  player.zero = cardZero(player) + offset + Number($('earlier').value);
  const sampleOf = slot => Math.round((slot * SLOT_MS + player.lag - player.zero) * RATE / 1000);
  const soonest = soonestOf(player);
  player.scheduled = player.scheduled.filter(({ start }) => start > soonest);
  for (const [slot, packet] of packets) {
    if (context.state === 'running' && sampleOf(slot) > soonest + aheadMs() * RATE / 1000) break;
    packets.delete(slot);
    const late = player.end - sampleOf(slot);
    if (slot < player.next || context.state !== 'running') continue;
    player.next = slot + 1;
    const { channelData, samplesDecoded } = player.decoder.decodeFrame(packet);
    if (player.zeros.length < 10 || sampleOf(slot) < soonest || late > JUMP || !samplesDecoded) continue;
    const goesOn = late >= -JUMP && player.end >= soonest - JUMP;
    const nudge = goesOn && Math.abs(late) > NUDGE ? Math.sign(late) : 0;
    const start = goesOn ? player.end : sampleOf(slot);
    player.scheduled.push({ slot, packet, start, source: play(player, channelData, start, samplesDecoded - nudge) });
  }
}

/** A buffer that begins on a whole sample joins the one before it exactly. */
function play(player, sides, start, length) {
  const buffer = player.context.createBuffer(2, length, RATE);
  sides.forEach((samples, side) => buffer.getChannelData(side).fill(samples.at(-1)).set(samples.subarray(0, length)));
  const source = new AudioBufferSourceNode(player.context, { buffer });
  source.connect(player.context.destination);
  source.start(start / RATE);
  player.end = start + length;
  return source;
}

/** What fails is simply done again: there are ten seconds of packets. */
async function repeat(player, work, pauseMs) {
  while (here === player) {
    try { await work(player); } catch { /* see above */ }
    await sleep(pauseMs());
  }
}

function stopListening() {
  here?.context.close();
  here?.decoder?.free();
  here = null;
  showHere();
}

async function startListening() {
  if (navigator.audioSession) navigator.audioSession.type = 'playback'; // or an iPhone's mute switch silences it
  // Made within the tap, or it may not sound.
  const context = new AudioContext({ sampleRate: RATE, latencyHint: 'playback' });
  const player = here = { context, times: [], zeros: [], packets: new Map(), end: -Infinity, short: 0, lag: 0 };
  context.onstatechange = showHere;
  showHere();
  try {
    player.decoder = await makeDecoder();
  } catch {
    decoderScript = null;
    stopListening();
    return say(`This browser cannot play in sync. To listen in any media player, open ${location.origin}/stream.opus`);
  }
  repeat(player, askTime, () => player.times.length < 4 ? 200 : 1000);
  // Live sound is never far ahead.
  repeat(player, fetchPackets, () => player.packets.size < 50 ? 50 : 250);
  repeat(player, schedule, () => 40);
}

function showHere() {
  const { value, min, max, style } = $('earlier');
  setText($('here'), here?.context.state === 'running' ? 'Stop listening' : 'Listen here');
  $('timing').hidden = !here;
  style.setProperty('--share', (value - min) / (max - min));
  const moved = `${Math.abs(value)} ms ${value > 0 ? 'earlier' : 'later'}`;
  const hint = Number(value) ? moved : 'If the sound is late, for example over Bluetooth, move the slider to the right.';
  setText($('how-early'), here?.lag ? `The live audio arrives too late to play in sync. It plays ${here.lag} ms behind the rooms.` : hint);
}

$('here').onclick = () => !here ? startListening() : here.context.state === 'running' ? stopListening() : here.context.resume();
$('earlier').oninput = () => {
  showHere();
  try { localStorage.setItem('earlier', $('earlier').value); } catch { /* it is set again the next time */ }
};
try { $('earlier').value = localStorage.getItem('earlier') ?? 0; } catch { /* as above */ }
if (wasListening) {
  $('earlier').value = wasListening[1];
  startListening();
}
