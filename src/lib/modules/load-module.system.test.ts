import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { isModulePath } from '../module-path.ts';

// The tests load modules in a separate Node process, because the test runner has its own loader.
const PROGRAM = `
  const [module, provided, expression, ...files] = process.argv.slice(1);
  const { loadModule } = await import(module);
  for (const file of files) {
    const answer = await loadModule(file, new Map(JSON.parse(provided))).then(
      (loaded) => eval(expression),
      (error) => error.message.split('\\n')[0],
    );
    console.log(JSON.stringify(answer));
  }`;

/** Loads each file and returns the value of `expression` for it, or the error message. */
function load(files: readonly string[], { provided = {}, expression = 'loaded.x' } = {}) {
  const args = [LOADER, JSON.stringify(Object.entries(provided)), expression];
  const { stdout, stderr } = spawnSync(
    process.execPath,
    [
      '--disable-warning=MODULE_TYPELESS_PACKAGE_JSON',
      '--input-type=module',
      '--eval',
      PROGRAM,
      '--',
      ...args,
      ...files.map((f) => path.join(folder, f)),
    ],
    { encoding: 'utf8' },
  );
  expect(stderr).toBe('');
  return stdout
    .trim()
    .split('\n')
    .map((line): unknown => JSON.parse(line));
}

const LOADER = new URL('./load-module.ts', import.meta.url).href;
let folder: string;
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'gong user files é '));
});
afterEach(() => rmSync(folder, { recursive: true }));

function write(files: Readonly<Record<string, string>>) {
  for (const [name, text] of Object.entries(files)) {
    const file = path.join(folder, name);
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
}

const MODULE = '{ "type": "module" }';
const COMMONJS = '{ "name": "x", "version": "1.0.0", "main": "index.js", "type": "commonjs" }';

test.each<[string, Readonly<Record<string, string>>]>([
  ['erasable type annotations', { 'a.ts': 'export const x: number = 1;' }],
  ['an enum', { 'a.ts': 'enum E { A = 1 }\nexport const x = E.A;' }],
  [
    'a decorator',
    {
      'a.ts':
        'const one = (m: any, _: any) => () => 1;\nclass A { @one m() { return 2; } }\nexport const x = new A().m();',
    },
  ],
  [
    'a constructor parameter property',
    { 'a.ts': 'class A { constructor(readonly y: number) {} }\nexport const x = new A(1).y;' },
  ],
  [
    'an extensionless import',
    { 'a.ts': "export { x } from './b';", 'b.ts': 'export const x: number = 1;' },
  ],
  [
    'a directory import',
    { 'a.ts': "export { x } from './b';", 'b/index.ts': 'export const x: number = 1;' },
  ],
  [
    'a .js import of a .ts file',
    { 'a.ts': "export { x } from './b.js';", 'b.ts': 'export const x: number = 1;' },
  ],
  [
    'a type that is imported like a value',
    {
      'a.ts': "import { T } from './b.ts';\nexport const x: T = 1;",
      'b.ts': 'export type T = number;',
    },
  ],
  [
    'tsconfig path mappings',
    {
      'src/a.ts': "export { x } from '@lib/b';",
      'lib/b.ts': 'export const x = 1;',
      'tsconfig.json': '{ "compilerOptions": { "paths": { "@lib/*": ["./lib/*"] } } }',
    },
  ],
])('a file with %s loads in both ES module and CommonJS packages', (_, files) => {
  const [entry] = Object.keys(files);
  const entries: string[] = [];
  for (const [where, packageJson] of [
    ['module', MODULE],
    ['commonjs', COMMONJS],
    ['nothing', '{}'],
  ]) {
    for (const [name, text] of Object.entries({ ...files, 'package.json': packageJson })) {
      write({ [`${where}/${name}`]: text ?? '' });
    }
    entries.push(`${where}/${entry}`);
  }
  expect(load(entries)).toEqual([1, 1, 1]);
});

test('a default export is preserved by both loaders and in both package types', () => {
  write({
    'module/package.json': MODULE,
    'module/a.ts': 'enum E { A = 1 }\nconst x = E.A;\nexport { x as default };',
    'commonjs/package.json': COMMONJS,
    'commonjs/a.ts': 'const x: number = 1;\nexport { x as default };',
    'commonjs/b.ts': 'enum E { A = 1 }\nconst x = E.A;\nexport { x as default };',
  });
  const files = ['module/a.ts', 'commonjs/a.ts', 'commonjs/b.ts'];
  expect(load(files, { expression: 'loaded.default' })).toEqual([1, 1, 1]);
});

test('a provided Gong module has the same identity under both loaders', () => {
  write({
    'gong.mjs': 'export class Known {}\nglobalThis.Known = Known;',
    'a.ts': "export { Known } from 'gong/known';",
    'b.ts': "enum E { A }\nexport { Known } from 'gong/known';",
  });
  const provided = { 'gong/known': pathToFileURL(path.join(folder, 'gong.mjs')).href };
  const expression = 'loaded.Known === globalThis.Known';
  expect(load(['a.ts', 'b.ts'], { provided, expression })).toEqual([true, true]);
});

test('a module that throws a SyntaxError at run time is executed only once', () => {
  write({
    'a.ts': "globalThis.runs = (globalThis.runs ?? 0) + 1;\nJSON.parse('{');",
    'b.ts': 'export const x = globalThis.runs;',
  });
  expect(load(['a.ts', 'b.ts'])).toEqual([expect.stringMatching(/JSON/), 1]);
});

test('the error for a missing import names the missing module', () => {
  write({ 'a.ts': "enum E { A }\nimport './nowhere.ts';", 'b.ts': "import 'no-such-package';" });
  expect(load(['a.ts', 'b.ts'])).toEqual([
    expect.stringMatching(/nowhere/),
    expect.stringMatching(/no-such-package/),
  ]);
});

test.each([MODULE, COMMONJS, '{}'])(
  'file extensions are case-insensitive with the package.json %s',
  (packageJson) => {
    const files = {
      'plain.TS': "import { one } from 'gong/known';\nexport const x: number = one;",
      'enum.Ts': 'enum E { A = 1 }\nexport const x = E.A;',
      'imports.MTS': "import { T, y } from './other';\nexport const x: T = y;",
      'own-url.MJS': "export const x = Number(import.meta.url.endsWith('own-url.MJS'));",
      'module.JS': 'export const x = 1;',
      'script.JS': "exports.x = require('./one.json');",
    };
    write({
      ...files,
      'package.json': packageJson,
      'other.ts': 'export type T = number;\nexport const y = 1;',
      'one.json': '1',
      'gong.mjs': 'export const one = 1;',
    });
    const provided = { 'gong/known': pathToFileURL(path.join(folder, 'gong.mjs')).href };
    expect(load(Object.keys(files), { provided })).toEqual([1, 1, 1, 1, 1, 1]);
  },
);

test.each([
  ['Store.TS', true],
  ['model.Mjs', true],
  ['./store', true],
  ['etcd', false],
  ['cas-register', false],
])('isModulePath(%s) is %s', (word, isPath) => {
  expect(isModulePath(word)).toBe(isPath);
});
