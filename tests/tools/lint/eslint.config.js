// The rules for JavaScript. scripts/format applies them, from the top of the repository.
'use strict';

const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  { rules: { eqeqeq: 'error', 'no-var': 'error', 'prefer-const': 'error' } },
  { files: ['src/**/*.js'], languageOptions: { globals: globals.browser } },
  // Tests run in Node.js, and pass functions to a browser.
  { ignores: ['src/**'], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
