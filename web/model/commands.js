// Commands, and their optimistic display.
//
// A command shows at once: until the node reports its effect, the page applies the command to the node's latest report.

/** @import { ApiRequest, CommandRoute, ResponseOf } from './request-types.js' */
/** @import { Change, Topic } from './store.js' */

import { now } from './browser.js';
import { call, Refusal } from './node.js';
import { sendAsking } from './questions.js';
import { withId } from './requests.js';
import { readRole } from './session.js';
import { notify, state, update } from './store.js';

/** How long after its response a command is still shown although the node reports otherwise. */
const CONFIRM_MS = 3000;

/** The last command of each lane. @type {Map<string, Promise<unknown>>} */
const lanes = new Map();

/** Fires `answered` after each command. */
export const commands = new EventTarget();

/**
 * Sends a command, after the earlier ones of its lane. Resolves to the response, or shows the error and resolves to null.
 * `apply` makes the change in a shallow copy of the topic, and returns whether that made a difference.
 * @template {CommandRoute} R
 * @param {ApiRequest<R>} request
 * @param {Partial<Pick<Change, 'topic' | 'lane' | 'apply'>>} options
 * @returns {Promise<ResponseOf<R> | null>}
 */
export function command(request, { topic = 'site', lane = topic, apply = () => false } = {}) {
  const { route, path, body = {} } = request;
  /** @type {Change} */
  const change = { route, path, body, topic, lane, apply, isSent: false, answeredAt: null };
  // A slider passes many values. Only the last one that is waiting matters.
  const isSuperseded = (/** @type {Change} */ other) =>
    other.lane === lane && !other.isSent && 'percent' in other.body && 'percent' in body;
  update({ pending: [...state.pending.filter(other => !isSuperseded(other)), change] });
  const turn = Promise.resolve(lanes.get(lane)).then(() => (state.pending.includes(change) ? send(request, change) : null));
  lanes.set(lane, turn);
  return turn;
}

/**
 * @template {CommandRoute} R
 * @param {ApiRequest<R>} request
 * @param {Change} change
 */
async function send(request, change) {
  change.isSent = true;
  try {
    return await sendAsking(withId(request), call);
  } catch (error) {
    update({ pending: state.pending.filter(other => other !== change) });
    notify(/** @type {Error} */ (error).message);
    if (error instanceof Refusal && error.status === 403) readRole().catch(() => {});
    return null;
  } finally {
    change.answeredAt = now();
    settle();
    setTimeout(settle, CONFIRM_MS + 10);
    commands.dispatchEvent(new Event('answered'));
  }
}

/**
 * The node's latest report with the pending commands applied.
 * @template {Topic} T
 * @param {T} topic
 */
export function expected(topic) {
  const shown = { ...state[topic] };
  for (const change of state.pending) if (change.topic === topic) change.apply(shown);
  return shown;
}

/** Forgets the commands that have taken effect, or never will. */
export function settle() {
  const shown = { queue: { ...state.queue }, otherQueue: { ...state.otherQueue }, site: { ...state.site } };
  const isOpen = (/** @type {Change} */ { topic, apply, answeredAt }) =>
    answeredAt === null || (now() - answeredAt < CONFIRM_MS && apply(shown[topic]));
  update({ pending: state.pending.filter(isOpen) });
}

/**
 * The class of a control that pulses while a matching command is pending.
 * @param {(change: Change) => boolean} matches
 */
export const pendingIf = matches => (state.pending.some(matches) ? 'pending' : '');
