// Builders for requests to the HTTP API. The type check compares their routes, parameters and bodies with docs/openapi.json.
//
// A request is a value that remembers its route, so the function that sends it knows the type of the response.

/** @import { ApiRequest, BodyOf, Fields, ParametersOf } from './request-types.js' */
/** @import { CommandRoute, EditRoute, EmptyRoute, FileRoute, GetRoute, PagedRoute, PostRoute, Route, StationRoute } from './request-types.js' */

import { randomId } from './browser.js';

const API = '/api/v1/';

/**
 * @template {GetRoute} R
 * @template {ParametersOf<R>} Given
 * @param {R} route
 * @param {Fields<Given, ParametersOf<R>>} parameters
 * @returns {ApiRequest<R>}
 */
export const get = (route, ...[parameters]) => ({ route, method: 'GET', path: pathOf(route, parameters) });

/**
 * A POST with a JSON body.
 * @template {PostRoute} R
 * @template {BodyOf<R> & object} Given
 * @param {R} route
 * @param {Fields<Given, BodyOf<R>>} body
 * @returns {ApiRequest<R>}
 */
export const post = (route, ...[body]) => ({ route, method: 'POST', path: pathOf(route), body: body ?? {} });

/**
 * A POST whose arguments are in the query, and whose body is a file.
 * @template {FileRoute} R
 * @template {ParametersOf<R>} Given
 * @param {R} route
 * @param {Blob} file
 * @param {Fields<Given, ParametersOf<R>>} parameters
 * @returns {ApiRequest<R>}
 */
export const postFile = (route, file, ...[parameters]) => ({ route, method: 'POST', path: pathOf(route, parameters), file });

/**
 * A POST without a body.
 * @template {EmptyRoute} R
 * @template {ParametersOf<R>} Given
 * @param {R} route
 * @param {Fields<Given, ParametersOf<R>>} parameters
 * @returns {ApiRequest<R>}
 */
export const postEmpty = (route, ...[parameters]) => ({ route, method: 'POST', path: pathOf(route, parameters) });

/**
 * @param {string} path The `cover` of a song or an album, as the node reports it.
 * @returns {ApiRequest<'songs/{id}/cover'>}
 */
export const getArtwork = path => ({ route: 'songs/{id}/cover', method: 'GET', path });

/**
 * Gives a command an id, so that it is carried out once however often it is sent.
 * @template {CommandRoute} R
 * @param {ApiRequest<R>} request
 * @returns {ApiRequest<R>}
 */
export const withId = request => ({ ...request, body: { ...request.body, id: randomId() } });

/**
 * Makes an edit overwrite no change after `revision`, and ask before it changes anything that it does not name.
 * @template {EditRoute} R
 * @param {ApiRequest<R>} request
 * @param {number} [revision]
 * @returns {ApiRequest<R>}
 */
export const guarded = (request, revision) => ({ ...request, body: { ...request.body, revision, ask_first: true } });

/**
 * The same edit, once the user has agreed to its side effects.
 * @template {Route} R
 * @param {ApiRequest<R>} request
 * @returns {ApiRequest<R>}
 */
export const withoutAsking = request =>
  request.file
    ? { ...request, path: request.path.replace(/[?&]ask_first$/, '') }
    : { ...request, body: { ...request.body, ask_first: false } };

/**
 * Asks for a part of a list.
 * @template {PagedRoute} R
 * @param {ApiRequest<R>} request
 * @param {number} offset
 * @param {number} limit
 * @returns {ApiRequest<R>}
 */
export const withRange = (request, offset, limit) => ({ ...request, path: withQuery(request.path, { offset, limit }) });

/**
 * Addresses a station by its name.
 * @template {StationRoute} R
 * @param {ApiRequest<R>} request
 * @param {string | null} name
 * @returns {ApiRequest<R>}
 */
export const withStation = (request, name) => ({
  ...request,
  path: `${API}stations/${encodeURIComponent(name || '-')}/${request.path.slice(API.length)}`,
});

/**
 * Makes the URL unique, so that the browser's timing of this one request can be looked up. The node ignores the added parameter.
 * @param {ApiRequest<'time'>} request
 */
export const withUniqueUrl = request => ({ ...request, path: withQuery(request.path, { [randomId()]: true }) });

/**
 * Puts each parameter in its place in the route, or else in the query.
 * @param {Route} route
 * @param {object} parameters
 */
function pathOf(route, parameters = {}) {
  let path = route.startsWith('/') ? route : API + route;
  for (const [name, value] of Object.entries(parameters)) {
    path = route.includes(`{${name}}`) ? path.replace(`{${name}}`, encodeURIComponent(value)) : withQuery(path, { [name]: value });
  }
  return path;
}

/**
 * A list repeats its name. True and the empty string send only the name; false, null and undefined send nothing.
 * @param {string} path
 * @param {object} parameters
 */
function withQuery(path, parameters) {
  for (const [name, values] of Object.entries(parameters)) {
    for (const value of [values ?? []].flat()) {
      if (value === false) continue;
      path += path.includes('?') ? '&' : '?';
      path += value === true || value === '' ? name : `${name}=${encodeURIComponent(value)}`;
    }
  }
  return path;
}
