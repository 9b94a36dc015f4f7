// The types of requests and responses, derived from docs/openapi.json. Only the type check reads this file.

/** @import { paths } from './api.js' */

/**
 * The GET or POST operation of each route. A route is a path of the API, without `/api/v1/` if it starts with that.
 * @typedef {{ [P in keyof paths as P extends `/api/v1/${infer Rest}` ? Rest : P]:
 *   paths[P] extends { get: infer Get } ? Get & { method: 'GET' } : paths[P]['post'] & { method: 'POST' } }} Operations
 * @typedef {keyof Operations} Route
 */

/**
 * The parameters of a route's path and query.
 * @template {Route} R
 * @typedef {OrNone<Operations[R]['parameters']['path']> & OrNone<Operations[R]['parameters']['query']>} ParametersOf
 */

/**
 * @template T
 * @typedef {[T] extends [undefined] ? {} : NonNullable<T>} OrNone
 */

/**
 * @template {Route} R
 * @typedef {JsonIn<Operations[R]['requestBody']>} BodyOf
 */

/**
 * @template {Route} R
 * @typedef {JsonIn<Operations[R]['responses'][200]>} ResponseOf
 */

/**
 * The JSON of a body, or of each of its lines.
 * @template Message
 * @typedef {Message extends { content: infer Content } ? Content[keyof Content & `application/${string}json`] : never} JsonIn
 */

/**
 * @template Shape
 * @typedef {{ [R in Route]: Operations[R] extends Shape ? R : never }[Route]} RouteWith
 */

/**
 * @typedef {RouteWith<{ method: 'GET' }>} GetRoute
 * @typedef {RouteWith<{ method: 'POST', requestBody?: undefined }>} EmptyRoute
 * @typedef {Exclude<RouteWith<{ method: 'POST' }>, EmptyRoute | FileRoute | `${string}{${string}`>} PostRoute
 * @typedef {RouteWith<{ requestBody: { content: { 'application/octet-stream': unknown } } }> | 'site/import'} FileRoute
 *   A backup is JSON, but the page passes the file on without reading it.
 * @typedef {RouteWith<{ responses: { 200: { content: { 'application/json': unknown } } } }>} JsonRoute
 * @typedef {{ [R in Route]: `stations/{station}/${R}` extends Route ? R : never }[Route]} StationRoute
 * @typedef {{ [R in JsonRoute]: 'offset' | 'limit' extends keyof ParametersOf<R> ? R : never }[JsonRoute]} PagedRoute
 * @typedef {{ [R in CommandRoute]: 'ask_first' extends KeyOfAny<BodyOf<R>> ? R : never }[CommandRoute]} EditRoute
 * @typedef {{ [R in PostRoute]: 'id' extends KeyOfAny<BodyOf<R>> ? R : never }[PostRoute] | 'library/rescan' | 'library/uploads/remove'
 *   } CommandRoute The routes that take a command's `id`. The two of the library accept it, but do not list it.
 */

/**
 * @template T
 * @typedef {T extends unknown ? keyof T : never} KeyOfAny
 */

/**
 * `Given`, if it has only fields of `Allowed`. TypeScript's own check misses the fields that come from a variable or a spread.
 * @template Given, Allowed
 * @typedef {Given & { [Extra in Exclude<KeyOfAny<Given>, keyof Allowed>]?: never }} Exactly
 */

/**
 * The last argument of a function, which may be left out if no field is required.
 * @template Given, Allowed
 * @typedef {{} extends Allowed ? [fields?: Exactly<Given, Allowed>] : [fields: Exactly<Given, Allowed>]} Fields
 */

/**
 * A request that requests.js has built. `path` starts at the root, and includes the query. `station` is the name of the
 * node's own station, if the request is meant for that.
 * @template {Route} [R=Route]
 * @typedef {{ route: R, method: 'GET' | 'POST', path: string, body?: object, file?: Blob, station?: string | null }} ApiRequest
 */

export {};
