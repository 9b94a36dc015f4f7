// Lint rules for the web page. Run from the repository's root, as scripts/lint.sh does.
import js from '@eslint/js';

export default [
  js.configs.recommended,
  {
    files: ['src/**/*.js'],
    languageOptions: { sourceType: 'script' },
    // The type check finds undefined names, and knows the browser's and the other scripts'.
    rules: { 'no-undef': 'off', eqeqeq: 'error', 'prefer-const': 'error' },
  },
];
