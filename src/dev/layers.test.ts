import fs from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import {
  checkFileName,
  findFolderCycles,
  findImportCycles,
  controlsProcess,
  findImportViolation,
  findBannedPatterns,
  findImportRuleForFile,
  type ImportEdge,
  LAYERS,
  IMPORT_RULES,
} from './layers.ts';

const ROOT = path.resolve(import.meta.dirname, '../..');
const TOP_LEVEL = ['src', 'checker', 'workloads', 'nemesis', 'results'];
const TOP_FILES = [
  'docs',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'vitest.config.ts',
  'README.md',
  'CHANGELOG.md',
  'LICENSE',
];
const SELF = ['src/dev/layers.test.ts', 'src/dev/layers.ts'];

const files = TOP_LEVEL.flatMap((top) =>
  fs.existsSync(path.join(ROOT, top)) && top !== 'results'
    ? fs.readdirSync(path.join(ROOT, top), { recursive: true, withFileTypes: true })
    : [],
)
  .filter((entry) => entry.isFile() && /\.(ts|mjs)$/.test(entry.name))
  .map((entry) => path.relative(ROOT, path.join(entry.parentPath, entry.name)));
const text = new Map(files.map((file) => [file, fs.readFileSync(path.join(ROOT, file), 'utf8')]));
const edges = files.flatMap((file) => findImports(file, text.get(file) ?? ''));

/** Finds imports, re-exports, and files named by `new URL('./x.ts', import.meta.url)`. */
function findImports(from: string, source: string): ImportEdge[] {
  const found: ImportEdge[] = [];
  const statements =
    /(?:import|export)\s+(type\s)?[^'";]*?from\s*'([^']+)'|import\s*\(\s*'([^']+)'|import\s+'([^']+)'|new URL\('([^']+\.(?:ts|mjs))', import\.meta\.url/g;
  for (const match of source.matchAll(statements)) {
    const specifier = match[2] ?? match[3] ?? match[4] ?? match[5];
    if (specifier === undefined) continue;
    const isRelative = specifier.startsWith('.');
    const to = isRelative ? path.join(path.dirname(from), specifier) : specifier;
    found.push({ from, to, isType: match[1] !== undefined, isStarted: match[5] !== undefined });
  }
  return found;
}

test('src consists of the 15 layers', () => {
  expect(fs.readdirSync(path.join(ROOT, 'src')).toSorted()).toEqual(LAYERS.toSorted());
  expect(LAYERS).toHaveLength(15);
});

test('every import points downwards and satisfies the import rule of its module', () => {
  expect(edges.flatMap((edge) => findImportViolation(edge) ?? [])).toEqual([]);
  expect(edges.length).toBeGreaterThan(100);
});

test('no files import each other, even indirectly', () => {
  expect(findImportCycles(edges)).toEqual([]);
});

test('no folders of src/experiments import each other, even indirectly', () => {
  expect(findFolderCycles(edges, 'src/experiments')).toEqual([]);
  const back = { from: 'src/experiments/run/a.ts', to: 'src/experiments/hunt/b.ts', isType: true };
  expect(findFolderCycles([...edges, back], 'src/experiments')).not.toEqual([]);
});

test('src/experiments/run has at most 30 source files', () => {
  const sources = files.filter(
    (file) => file.startsWith('src/experiments/run/') && !file.endsWith('.test.ts'),
  );
  expect(sources).toContain('src/experiments/run/record.ts');
  expect(sources.length).toBeLessThanOrEqual(30);
});

test.each([
  ['import { a } from FILE', true],
  ['import type { A } from FILE', true],
  ['export * from FILE', true],
  ['await import(FILE)', true],
  ['new URL(FILE, import.meta.url)', false],
])('%s can close an import cycle: %s', (code, isCycle) => {
  const chain = [
    { from: 'a.ts', to: 'b.ts', isType: false },
    { from: 'b.ts', to: 'c.ts', isType: false },
    ...findImports('c.ts', code.replace('FILE', "'./a.ts'")),
  ];
  expect(findImportCycles(chain)).toEqual(isCycle ? ['a.ts -> b.ts -> c.ts -> a.ts'] : []);
});

test('the reference node does not import a planted defect, even indirectly', () => {
  const reached = new Set(['src/raft/node/main.ts']);
  for (const file of reached) {
    for (const { from, to } of edges) if (from === file) reached.add(to);
  }
  expect(reached).toContain('src/raft/core/rules.ts');
  expect([...reached].filter((file) => file.startsWith('src/raft/defects'))).toEqual([]);
});

test('no core uses a clock, a timer or global randomness, and no file silences the compiler', () => {
  const found = files
    .filter((file) => !SELF.includes(file))
    .flatMap((file) => findBannedPatterns(file, text.get(file) ?? ''));
  expect(found).toEqual([]);
});

test('only src/cli and the code of child processes print, handle signals or exit', () => {
  const isCaller = (file: string) => /^src\/(cli|dev)\/|\.test\.ts$|\/test(ing|data)\//.test(file);
  const imports = Map.groupBy(
    edges.filter(({ isStarted, isType }) => isStarted !== true && !isType),
    ({ from }) => from,
  );
  const loaded = new Set(['src/cli/main.ts', 'checker/index.ts']);
  for (const file of loaded) for (const { to } of imports.get(file) ?? []) loaded.add(to);
  expect(loaded).toContain('src/experiments/hunt/hunt.ts');
  const found = [...loaded].filter(
    (file) => !isCaller(file) && controlsProcess(text.get(file) ?? ''),
  );
  expect(found).toEqual([]);
});

test.each([
  'process.stderr.write(text);',
  'const { stdout } = process;',
  'console.warn(text);',
  "process.once('SIGINT', stop);",
  'process.on(name, stop);',
  'process.exit(0);',
])('the source check sees that %s controls the process', (source) => {
  expect(controlsProcess(source)).toBe(true);
});

test('only system tests depend on Docker, a real system or a browser', () => {
  const dependency = /\bisTestDependencyAvailable\((?!'corpus'|'cases')|\bhasEngine\b/;
  const found = files.filter(
    (file) => /(?<!\.system)\.test\.ts$/.test(file) && dependency.test(text.get(file) ?? ''),
  );
  expect(found.filter((file) => !SELF.includes(file))).toEqual([]);
});

test('file names are specific and in kebab-case', () => {
  expect(files.flatMap((file) => checkFileName(file) ?? [])).toEqual([]);
});

test('every source file is imported, started by its path, or a test', () => {
  const named = new Set(edges.map(({ to }) => to));
  const starters = [
    '.ci/run',
    'package.json',
    'vitest.config.ts',
    'src/dev/build/bundle-package.ts',
  ].map((name) => fs.readFileSync(path.join(ROOT, name), 'utf8'));
  const dead = files.filter(
    (file) =>
      !named.has(file) &&
      !file.endsWith('.test.ts') &&
      !file.includes('/testdata/') &&
      !/^src\/dev\/(acceptance\/scenarios|benchmarks\/limits)\//.test(file) &&
      !/^src\/dev\/benchmarks\/checker\/custom\/(models|stores)\//.test(file) &&
      !starters.some((text) => text.includes(file)),
  );
  expect(dead).toEqual([]);
});

test('the repository root contains only the expected folders and files', () => {
  const present = fs
    .readdirSync(ROOT)
    .filter((name) => !name.startsWith('.') && !['node_modules', 'dist'].includes(name));
  expect(present.filter((name) => ![...TOP_LEVEL, ...TOP_FILES].includes(name))).toEqual([]);
});

test('every file has an import rule, and every import rule applies to a file', () => {
  const applied = new Set(files.map((file) => findImportRuleForFile(file)?.path));
  expect(applied).toEqual(new Set(IMPORT_RULES.map((rule) => rule.path)));
});

test.each<[string, string, RegExp]>([
  ['checker/index.ts', 'src/lib/assert.ts', /forbids/],
  ['src/raft/core/core.ts', 'node:fs', /is a core/],
  ['src/raft/core/core.ts', 'undici', /is a core/],
  ['src/raft/core/core.ts', 'src/raft/driver/wal.ts', /forbids/],
  ['src/raft/core/core.ts', 'src/lib/threads/host.ts', /is a core/],
  ['src/raft/node/main.ts', 'src/raft/defects/index.ts', /forbids/],
  ['src/targets/planted/index.ts', 'src/raft/defects/index.ts', /forbids/],
  ['src/raft/defects/index.ts', 'src/raft/node/files.ts', /is a core/],
  ['src/harness/interpreter/interpreter.ts', 'node:fs', /is a core/],
  ['src/harness/run.ts', 'src/clusters/local/launch.ts', /forbids/],
  ['src/experiments/run/run.ts', 'src/cli/main.ts', /upwards/],
  ['src/plan/system.ts', 'src/experiments/control.ts', /upwards/],
  ['src/cli/main.ts', 'src/dev/layers.ts', /upwards/],
  ['src/results/paths.ts', 'src/analysis/judge/judge.ts', /upwards/],
  ['src/analysis/judge/judge.ts', 'checker/engines/wgl/wgl.ts', /no entry point/],
  ['src/analysis/statistics/x.ts', 'undici', /is a core/],
  ['nemesis/kill.ts', 'src/clusters/local/launch.ts', /is a core/],
  ['src/targets/raft/client.ts', 'src/raft/core/core.ts', /forbids/],
  ['src/lib/prng.ts', 'src/lib/testing/x.ts', /test code/],
  ['src/attic/x.ts', 'src/lib/assert.ts', /no layer/],
  ['src/contracts/client.ts', 'checker/index.ts', /more than types/],
])('the import rules forbid %s to import %s', (from, to, message) => {
  expect(findImportViolation({ from, to, isType: false })).toMatch(message);
});

test.each<[string, string]>([
  ['src/raft/core/x.ts', 'const t = Date.now();'],
  ['src/raft/driver/x.ts', 'setTimeout(f, 1);'],
  ['workloads/x.ts', 'Math.random()'],
  ['src/cli/x.ts', ['// @ts', 'ignore'].join('-')],
  ['src/cli/x.ts', ['// TO', 'DO later'].join('')],
])('the source check rejects %s if it contains %s', (file, source) => {
  expect(findBannedPatterns(file, source)).toHaveLength(1);
});

test('the import rules allow Node modules outside cores, and imports from lower modules', () => {
  for (const [from, to] of [
    ['src/raft/node/http.ts', 'node:http'],
    ['src/raft/driver/wal.ts', 'src/raft/core/types.ts'],
    ['src/harness/run.ts', 'src/harness/interpreter/interpreter.ts'],
    ['src/targets/raft/index.ts', 'src/raft/node/config.ts'],
    ['src/experiments/run/run.ts', 'src/clusters/local/launch.ts'],
  ] as const) {
    expect(findImportViolation({ from, to, isType: false })).toBeUndefined();
  }
});
