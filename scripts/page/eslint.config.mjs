// Lint rules for the web page. Run from the repository's root, as scripts/lint.sh does.
import js from '@eslint/js';

export default [
  js.configs.recommended,
  {
    files: ['web/**/*.js'],
    // The type check finds undefined names, and knows the browser's.
    rules: { 'no-undef': 'off', eqeqeq: 'error', 'prefer-const': 'error' },
  },
];
