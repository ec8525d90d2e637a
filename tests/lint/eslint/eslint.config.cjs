// ESLint's recommended rules. NODE_PATH points to the packages in the build folder.
const fs = require('node:fs');
const js = require('@eslint/js');
const globals = require('globals');

// The build concatenates the scripts of the report page, so they share their top-level names.
const page = 'src/edge/observe/page';
const shared = {};
for (const name of fs.existsSync(page) ? fs.readdirSync(page) : []) {
  if (!name.endsWith('.js')) continue;
  const text = fs.readFileSync(`${page}/${name}`, 'utf8');
  for (const [, kind, declared] of text.matchAll(/^(?:async )?(function|class|const|let) (\w+)/gm)) {
    shared[declared] = kind === 'let' ? 'writable' : 'readonly';
  }
}

module.exports = [
  js.configs.recommended,
  {ignores: [`${page}/**`], languageOptions: {globals: globals.node}},
  {
    files: [`${page}/**/*.js`],
    languageOptions: {sourceType: 'script', globals: {...globals.browser, ...shared, Plotly: 'readonly'}},
    rules: {'no-redeclare': ['error', {builtinGlobals: false}], 'no-unused-vars': ['error', {vars: 'local'}]},
  },
];
