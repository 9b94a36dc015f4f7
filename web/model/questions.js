// The question before an edit that would change more than the user has named. The node works out what that is.

/** @import { ApiRequest, Route } from './request-types.js' */

import { Refusal } from './node.js';
import { withoutAsking } from './requests.js';
import { guardSheet } from './route.js';
import { state, update } from './store.js';

/**
 * Sends a request. If the node wants its side effects confirmed, asks the user, and sends it again. Throws if the user declines.
 * @template {Route} R
 * @template T
 * @param {ApiRequest<R>} request
 * @param {(request: ApiRequest<R>) => Promise<T>} send
 */
export async function sendAsking(request, send) {
  try {
    return await send(request);
  } catch (error) {
    if (!(error instanceof Refusal && error.sideEffects.length)) throw error;
    if (!(await ask(error.sideEffects))) throw new Error('Nothing was changed.', { cause: error });
    return send(withoutAsking(request));
  }
}

/**
 * Shows the question in place of the open sheet, whose form keeps what was typed.
 * @param {string[]} sideEffects
 * @returns {Promise<boolean>}
 */
function ask(sideEffects) {
  state.question?.answer(false);
  const before = state.sheet;
  const sheet = before ?? (() => null);
  guardSheet();
  return new Promise(resolve => {
    const answer = (/** @type {boolean} */ isYes) => {
      update({ question: null, sheet: state.sheet === sheet ? before : state.sheet });
      resolve(isYes);
    };
    update({ sheet, toast: null, question: { sideEffects, sheet, answer } });
  });
}
