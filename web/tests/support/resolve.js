// A module hook that finds Preact for its vendored hooks. For browsers, the node rewrites that import.

/** @type {import('node:module').ResolveHook} */
export const resolve = (specifier, context, next) => next(specifier === 'preact' ? './preact.min.js' : specifier, context);
