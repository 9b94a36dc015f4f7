// Lint rules for the web page. Run from the repository's root, as scripts/lint.sh does.
import js from '@eslint/js';
import compatibility from '@mdn/browser-compat-data' with { type: 'json' };

const { api, javascript } = compatibility;

/** The oldest browsers that docs/use/page.md promises. */
const OLDEST = { safari_ios: '15.4', chrome: '108', firefox: '121' };
const message = 'One of the oldest supported browsers lacks this.';
/** Members that the page uses only where they exist. */
const OPTIONAL = ['audioSession', 'outputLatency'];

/** Whether the oldest version of `browser` has the feature, without a prefix or a flag. */
const has = (browser, feature) =>
  [feature.__compat.support[browser]].flat().some(({ version_added: added, version_removed: removed, prefix, alternative_name, flags }) => {
    const isOldEnough = added && added.replace('≤', '').localeCompare(OLDEST[browser], 'en', { numeric: true }) <= 0;
    return isOldEnough && !removed && !prefix && !alternative_name && !flags;
  });
const isEverywhere = feature => Object.keys(OLDEST).every(browser => has(browser, feature));

const featuresOf = parent => Object.entries(parent).filter(([, feature]) => feature.__compat);
const globals = [...featuresOf(api), ...featuresOf(javascript.builtins)];
// The members of a missing interface cannot be reached.
const members = globals
  .filter(([, feature]) => isEverywhere(feature))
  .flatMap(([object, parent]) => featuresOf(parent).map(([key, feature]) => ({ object, key, isMissing: !isEverywhere(feature) })));
const usableKeys = new Set(members.filter(({ isMissing }) => !isMissing).map(({ key }) => key));
const missing = members.filter(({ isMissing }) => isMissing);

// ESLint knows no types. So a member of an instance is forbidden by its name, unless some interface has a usable member of that name.
// A single word may be one of the page's own fields, and is forbidden only on an object such as `navigator`.
const missingProperties = missing.flatMap(({ object, key }) => {
  const property = key.replace(/_static$/, '');
  if (key !== property || object in javascript.builtins) return { object, property };
  if (OPTIONAL.includes(key)) return [];
  if (/[A-Z]/.test(key) && !usableKeys.has(key)) return { property };
  return object.toLowerCase() in api.Window ? { object: object.toLowerCase(), property } : [];
});
const missingGlobals = [...globals, ...featuresOf(api.Window)].filter(([, feature]) => !isEverywhere(feature)).map(([name]) => name);

export default [
  js.configs.recommended,
  {
    files: ['web/**/*.js'],
    // The type check finds undefined names, and knows the browser's.
    rules: { 'no-undef': 'off', eqeqeq: 'error', 'prefer-const': 'error' },
  },
  {
    files: ['web/**/*.js'],
    ignores: ['web/tests/**'],
    // The type check's target keeps out the later methods of JavaScript's own types.
    languageOptions: { ecmaVersion: 2022 },
    rules: {
      'no-restricted-globals': ['error', ...[...new Set(missingGlobals)].map(name => ({ name, message }))],
      'no-restricted-properties': ['error', ...new Map(missingProperties.map(one => [JSON.stringify(one), { ...one, message }])).values()],
      'no-restricted-syntax': [
        'error',
        { selector: 'StaticBlock', message },
        { selector: 'Literal[regex.pattern=/\\(\\?<[=!]/]', message },
      ],
    },
  },
];
