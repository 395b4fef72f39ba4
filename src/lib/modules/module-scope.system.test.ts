import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

// Module hooks are permanent, so the tests use a separate process.
const PROGRAM = `
  const { loadModule } = await import('${import.meta.resolve('./load-module.ts')}');
  const { runInModuleScope } = await import('${import.meta.resolve('./module-scope.ts')}');
  const provided = new Map([['gong/known', import.meta.resolve('./count.mjs')]]);
  const load = (scope) => runInModuleScope(scope, () => loadModule(process.argv[1], provided));
  await (await load(undefined)).count();
  const [a, b] = await Promise.all(['a', 'b'].map(load));
  const counts = [];
  for (const scope of ['a', 'b', 'a', 'b'])
    counts.push(await runInModuleScope(scope, { a, b }[scope].count));
  console.log(counts.join());`;

const ES_COUNTER = 'let n = 0;\nexport const count = () => ++n;';
const COMMONJS_COUNTER = 'let n = 0;\nexports.count = () => ++n;';
const FILES = {
  'count.mjs': ES_COUNTER,
  'other.mjs': ES_COUNTER,
  'count.cjs': COMMONJS_COUNTER,
  'typed.ts': ES_COUNTER,
  'node_modules/client/index.js': "exports.count = require('./state.js').count;",
  'node_modules/client/state.js': COMMONJS_COUNTER,
  'package.json': '{ "type": "module" }',
  'old/package.json': '{ "type": "commonjs" }',
  'old/typed.ts': ES_COUNTER,
};

/** Calls the file's `count` alternately in two scopes. */
function countInScopes(entry: string, source: string): string {
  const cwd = mkdtempSync(path.join(tmpdir(), 'gong-scope-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, text] of Object.entries({ ...FILES, [entry]: source })) {
    mkdirSync(path.dirname(path.join(cwd, name)), { recursive: true });
    writeFileSync(path.join(cwd, name), text);
  }
  const args = ['--input-type=module', '--eval', PROGRAM, path.join(cwd, entry)];
  return execFileSync(process.execPath, args, { cwd, encoding: 'utf8' }).trim();
}

test.each([
  ['a.mjs', "export { count } from './other.mjs';"],
  ['a.mjs', "export { count } from 'client';"],
  ['a.mjs', "export const count = async () => (await import('./other.mjs')).count();"],
  ['a.cjs', "exports.count = () => require('./count.cjs').count();"],
  ['a.cjs', "exports.count = require('./other.mjs').count;"],
  ['a.cjs', "exports.count = async () => (await import('./other.mjs')).count();"],
  ['a.ts', "export { count } from './typed.ts';"],
  ['a.ts', "export { count } from './typed';"],
  ['a.ts', "enum E { A }\nexport { count } from 'client';"],
  ['a.TS', "export { count } from './count.cjs';"],
  ['old/a.ts', "export { count } from './typed';"],
  ['old/a.ts', "export { count } from 'client';"],
])('two scopes share no state of %s with %j', (entry, source) => {
  expect(countInScopes(entry, source)).toBe('1,1,2,2');
});

test("all scopes share Gong's own modules", () => {
  expect(countInScopes('a.mjs', "export { count } from 'gong/known';")).toBe('2,3,4,5');
});
