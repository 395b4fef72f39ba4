import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { IS_LONG_FORM } from '../../../checker/testing/runs.ts';
import { generateSerialHistory } from '../../../checker/transactions/testing/draw-history.ts';
import {
  STORED_OBJECT_TYPES,
  toJsonLines,
  parseTransactionShorthand,
} from '../../../checker/transactions/testing/small-history.ts';
import { parseCheckJsonLine } from '../../dev/testing/check-line-schema.ts';
import { HISTORY_CORPUS_DIR } from '../../dev/testing/needs.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';

const ENTRY_POINT = join(import.meta.dirname, '../gong.mjs');
const WRITE_SKEW = [
  '{"type":"invoke","process":1,"f":"txn","value":[["r","x",null],["append","y",1]]}',
  '{"type":"invoke","process":2,"f":"txn","value":[["r","y",null],["append","x",1]]}',
  '{"type":"ok","process":1,"f":"txn","value":[["r","x",[]],["append","y",1]]}',
  '{"type":"ok","process":2,"f":"txn","value":[["r","y",[]],["append","x",1]]}',
  '',
].join('\n');

function gong(args: readonly string[], input: string | Buffer = WRITE_SKEW) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [ENTRY_POINT, 'check', ...args], {
    input,
    encoding: 'utf8',
  });
  return { code: status, out: stdout, error: stderr };
}

test('transactions are checked for strict serializability unless --isolation names another level', () => {
  const { code, out } = gong(['-']);
  expect(code).toBe(1);
  expect(out).toContain('ISOLATION BROKEN  strict-serializable');
  expect(out).toMatch(/T1 read x .*T2 appended 1/);
  expect(out).toMatch(/strongest .*: strong-snapshot-isolation/);
  expect(gong(['-', '--isolation', 'snapshot-isolation']).code).toBe(0);
  expect(gong(['-', '--isolation', 'serializable']).code).toBe(1);
});

test('--json reports all isolation levels and anomalies in a line that the verdict parser accepts', () => {
  const { code, out } = gong(['-', '--json']);
  expect(code).toBe(1);
  expect(parseCheckJsonLine(out)).toMatchObject({
    valid: false,
    model: 'transactions',
    completed: 2,
    isolation: 'strict-serializable',
    levels: { 'snapshot-isolation': true, serializable: false },
    strongest: ['strong-snapshot-isolation'],
    anomalies: [{ name: 'G2-item', breaks: ['repeatable-read'] }],
  });
});

test('JSON lists the weak levels only if one of them is requested', () => {
  const levelsOf = (...args: string[]) => parseCheckJsonLine(gong(['-', '--json', ...args]).out);
  expect(levelsOf()).not.toHaveProperty('levels.causal');
  expect(levelsOf('--isolation', 'causal')).toMatchObject({
    valid: true,
    levels: { causal: true, serializable: false },
  });
});

test.each([
  { text: '1:rx ay1|2:ry ax1', allow: 'g2-item', code: 0, says: 'except for G2-item' },
  { text: '1:rx ay1|2:ry ax1|!az1|4:rz1', allow: 'G2-item', code: 1, says: 'forbids: G1a' },
  { text: 'ax1|ax2|rx1,2|rx2,1', allow: 'incompatible-order', code: 2, says: 'G0' },
])('--allow $allow exits with $code for $text', ({ text, allow, code, says }) => {
  const history = toJsonLines(parseTransactionShorthand(text.split('|')));
  const ended = gong(['-', '--isolation', 'serializable', '--allow', allow], history);
  expect(ended).toMatchObject({ code, out: expect.stringContaining(says) });
});

test.each([
  { args: ['--allow', 'write skew'], code: 'GONG-E390' },
  { args: ['--isolation', 'perfect'], code: 'GONG-E390' },
  { args: ['--engine', 'wgl'], code: 'GONG-E392' },
  { args: ['--isolation', 'serializable', '--model', 'register'], code: 'GONG-E392' },
])('checking transactions with $args is a usage error', ({ args, code }) => {
  const ended = gong(['-', ...args]);
  expect(ended.code).toBe(64);
  expect(ended.error).toContain(code);
});

const REGISTERS = WRITE_SKEW.replaceAll('append', 'w').replaceAll('[]', 'null');

test('register transactions are checked against the isolation level', () => {
  expect(gong(['-'], REGISTERS)).toMatchObject({
    code: 1,
    out: expect.stringContaining('write skew'),
  });
  expect(gong(['-', '--isolation', 'snapshot-isolation'], REGISTERS).code).toBe(0);
});

test('in EDN transactions, a read of nil means an absent key unless --nil overrides it', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-nil-'));
  const file = join(directory.path, 'history.edn');
  writeFileSync(file, REGISTERS.replaceAll(/"(\w+)":?/g, ':$1 ').replaceAll('null', 'nil'));
  expect(gong([file])).toMatchObject({
    code: 1,
    out: expect.stringContaining('write skew'),
    error: expect.stringContaining('GONG-E414'),
  });
  expect(gong(['-'], readFileSync(file)).code).toBe(1);
  expect(gong([file, '--nil', 'unknown']).code).toBe(0);
});

test('--json for register transactions has the multi-register fields and the isolation levels', () => {
  const byModel = JSON.parse(gong(['-', '--json', '--model', 'multi-register'], REGISTERS).out);
  const both = JSON.parse(gong(['-', '--json'], REGISTERS).out);
  expect(Object.keys(both)).toEqual(expect.arrayContaining(Object.keys(byModel)));
  const { model, failures } = byModel;
  expect(both).toMatchObject({ model, failures, strongest: ['strong-snapshot-isolation'] });
});

test.each([
  { name: 'a repeated value', texts: ['wx1', 'wx1', 'rx1'], args: [] },
  { name: '0 for nil', texts: ['rx0', 'wx1'], args: [] },
  { name: 'initial values', texts: ['rx5', 'wx1'], args: ['--initial', 'unknown'] },
])(
  'register transactions with $name are checked for linearizability as one object',
  ({ texts, args }) => {
    const { code, out } = gong(
      ['-', ...args],
      toJsonLines(parseTransactionShorthand(texts), 'registers'),
    );
    expect(out).toContain('LINEARIZABLE');
    expect(code).toBe(0);
  },
);

test('concatenated logs are checked in timestamp order', () => {
  const times = [30, 40, 10, 20];
  const text = toJsonLines(parseTransactionShorthand(['ax1', 'rx'])).replaceAll(
    /"index":\d/g,
    () => `"time":${times.shift()}`,
  );
  expect(gong(['-'], text)).toMatchObject({ code: 0, out: expect.stringContaining('2 logs') });
  expect(gong(['-', '--order', 'lines'], text).code).toBe(1);
});

test('checking list transactions does not load the linearizability checker', () => {
  const hook =
    'import m from "node:module"; m.registerHooks({ load: (url, its, next) => (console.error(url), next(url, its)) })';
  const args = ['--import', `data:text/javascript,${hook}`, ENTRY_POINT, 'check', '-'];
  const options = { input: WRITE_SKEW, env: { ...process.env, GONG_USE_DIST: '0' } };
  const { stderr } = spawnSync(process.execPath, args, { ...options, encoding: 'utf8' });
  expect(stderr).toContain('checker/transactions/index.ts');
  expect(stderr).not.toContain('checker/index.ts');
});

test('--explain-dir also writes anomalies that the isolation level allows', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-explain-'));
  expect(gong(['-', '--isolation', 'read-committed', '--explain-dir', directory.path]).code).toBe(
    0,
  );
  expect(readFileSync(join(directory.path, 'explain.md'), 'utf8')).toContain(
    '## G2-item (write skew)',
  );
});

test('--explain-dir also writes a minimal history for register transactions', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'gong-explain-'));
  const file = (name: string): string => join(directory.path, name);
  writeFileSync(file('history.jsonl'), REGISTERS);
  expect(gong([file('history.jsonl'), '--explain-dir', directory.path]).code).toBe(1);
  expect(readFileSync(file('explain.md'), 'utf8')).toContain('write skew');
  expect(readFileSync(file('explain-1.jsonl'), 'utf8')).toContain('"txn"');
  expect(readFileSync(file('explain.html'), 'utf8')).toContain('"endsOrder":true');
});

test.each([[[]], [['--order', 'lines']]])(
  'a transaction that was not applied counts as aborted, with %j',
  (args) => {
    const refused = WRITE_SKEW.replace('"ok",', '"ok","applied":false,');
    expect(gong(['-', ...args], refused)).toMatchObject({
      code: 0,
      out: expect.stringContaining('1 aborted'),
    });
  },
);

test('a history in which no transaction completed proves nothing', () => {
  const invocations = WRITE_SKEW.slice(0, WRITE_SKEW.indexOf('{"type":"ok"'));
  const { code, out, error } = gong(['-'], invocations);
  expect(code).toBe(5);
  expect(out).toContain('NOTHING PROVED');
  expect(error).toContain('GONG-E107');
});

function expectStrictVerdict(history: string, code: number, text: string): void {
  const result = gong(['-', '--isolation', 'strict-serializable'], history);
  expect(result).toMatchObject({ code, out: expect.stringContaining(text) });
}

test('an empty history proves no isolation level', () => {
  expectStrictVerdict('', 5, 'NOTHING PROVED');
});

describe.each(STORED_OBJECT_TYPES)('unusual histories of %s', (objects) => {
  const build = (transactions: readonly string[]): string =>
    toJsonLines(parseTransactionShorthand(transactions), objects);

  test('a transaction that never ends has an unknown outcome', () => {
    const history = build(['?ax1', 'rx', 'rx1']).replace(/.*"info".*\n/, '');
    expectStrictVerdict(history, 0, '1 with unknown outcome');
  });

  test('a value that nobody wrote is a violation', () => {
    expectStrictVerdict(build(['ax1', 'rx1,7']), 1, 'unwritten-element');
  });

  test('a key with very many versions is decided', () => {
    const values = Array.from({ length: IS_LONG_FORM ? 1_000_000 : 5000 }, (_, i) => i + 1);
    const writes = values.map((value) => `1:ax${value}`);
    expectStrictVerdict(build([...writes, `rx${values.join()}`]), 0, 'KEPT');
  });
});

test('a long serial history with blind writes and crashes is decided', () => {
  const load = { transactions: IS_LONG_FORM ? 100_000 : 5000, processes: 30, keys: 5 };
  expectStrictVerdict(toJsonLines(generateSerialHistory(1, load), 'registers'), 0, 'KEPT');
});

const hasCorpus = await isTestDependencyAvailable('corpus');
describe.runIf(hasCorpus)('example histories from Elle', () => {
  test.each([
    {
      file: 'paper-example.edn',
      strongest: ['read-committed'],
      anomalies: ['G-single'],
    },
    {
      file: 'si-without-g-single.edn',
      strongest: ['strong-session-snapshot-isolation'],
      anomalies: ['G2-item', 'G-single-realtime'],
    },
    {
      file: 'huge-scc.edn.gz',
      strongest: ['strong-session-serializable'],
      anomalies: ['G-single-realtime'],
    },
  ])('$file satisfies $strongest', ({ file, strongest, anomalies }) => {
    const path = join(HISTORY_CORPUS_DIR, 'elle', file);
    const { code, out } = gong([path, '--json']);
    expect(code).toBe(1);
    const names = anomalies.map((name) => expect.objectContaining({ name }));
    expect(JSON.parse(out)).toMatchObject({ strongest, anomalies: names });
    const text = gong([path]).out;
    expect(text).toContain(`satisfied: ${strongest[0]}\n`);
    expect(text).toContain(`\n${anomalies[0]} `);
    // Standard input is accepted too, whether compressed or not.
    const piped = gong(['-', '--json'], readFileSync(path));
    expect(JSON.parse(piped.out)).toMatchObject({ strongest });
  });
});

test.each([
  [':write', ':read'],
  ['W', 'R'],
])(
  'steps with the names %s and %s are refused, not read as the value of a register',
  (write, read) => {
    const events = [
      { type: 'invoke', f: 'write', value: [[write, 'x', 1]] },
      { type: 'ok', f: 'write', value: [[write, 'x', 1]] },
      { type: 'invoke', f: 'read', value: [[read, 'x', null]] },
      { type: 'ok', f: 'read', value: [[read, 'x', 1]] },
    ];
    const lines = events.map((one) => `${JSON.stringify({ process: 1, ...one })}\n`);
    const { code, error } = gong(['-'], lines.join(''));
    expect([code, error.slice(0, 9)]).toEqual([64, 'GONG-E391']);
  },
);
