'use strict';
// The packages are installed below build/. Only require() finds them there, through NODE_PATH.
const js = require('@eslint/js');
const { defineConfig } = require('eslint/config');
const globals = require('globals');

const CONSOLE_PAGE = 'src/server/console/page/**';

module.exports = defineConfig(
  js.configs.recommended,
  { files: ['**/*.js'], languageOptions: { sourceType: 'commonjs' } },
  { ignores: [CONSOLE_PAGE], languageOptions: { globals: globals.node } },
  { files: [CONSOLE_PAGE], languageOptions: { globals: globals.browser } },
);
