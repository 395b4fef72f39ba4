import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { WRITERS } from '../../../checker/index.ts';
import type { AnalysisRequest } from './analysis.ts';
import { analyzeHistory } from './analyze.ts';

/** Checks sequential EDN operations, written as `outcome f argument` with an optional `→ result`. */
async function check(operations: readonly string[], options: Partial<AnalysisRequest> = {}) {
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'gong-meanings-'));
  const file = path.join(directory.path, 'history.edn');
  const lines = operations.map((operation, process) => {
    const [, type, f, input, output = input] =
      /^(\S+) (\S+) (.*?)(?: → (.*))?$/.exec(operation) ?? [];
    const head = `{:process ${process}, :f :${f}, :type`;
    return `${head} :invoke, :value ${input}}\n${head} :${type}, :value ${output}}\n`;
  });
  writeFileSync(file, lines.join(''));
  const analysis = await analyzeHistory({
    name: 'history',
    paths: [file],
    now: () => 0,
    ...options,
  });
  const { valid } = analysis.type === 'model' ? analysis.verdict : analysis.result;
  return { valid, notes: analysis.remarks.join('\n') };
}

const MISSED_WRITE = ['ok txn [[:w :a 4]]', 'ok txn [[:r :a nil]]'];

test.each<[string, readonly string[], Partial<AnalysisRequest>]>([
  ['a retry', ['fail txn [[:w :b 2]]', 'ok txn [[:w :b 2]]'], {}],
  ['a repeated value', ['ok txn [[:w :a 4]]'], {}],
  ['a read of 0', ['ok txn [[:r :b 0]]'], {}],
  ['--engine', [], { engine: 'wgl' }],
])('%s does not change the meaning of nil in transactions', async (_, before, options) => {
  const history = [...before, ...MISSED_WRITE];
  expect(await check(history, options)).toEqual({
    valid: false,
    notes: expect.stringContaining('--nil unknown'),
  });
  expect((await check(history, { ...options, reading: { nil: 'unknown' } })).valid).toBe(true);
});

test('the writer of history.txt warns about a nil read within a transaction', () => {
  const writer = WRITERS.get('txt')?.();
  writer?.write({
    index: 1,
    time: 1,
    type: 'ok',
    process: 0,
    f: 'txn',
    value: [['read', 1, null]],
  });
  expect(writer?.losses.join()).toContain('--nil absent');
});

test.each([
  [true, 'ok put 1', 'info get nil'],
  [true, 'ok add 1', 'fail read nil'],
  [true, 'ok enqueue 1', 'ok enqueue 2'],
  [true, 'ok txn [[:write :a 1]]', 'info txn [[:read :a nil]]'],
  [true, 'ok txn [[:append :a 1]]', 'fail txn [[:r :a nil]]'],
  [false, 'ok txn [[:append :a 1]]', 'ok txn [[:r :a [1]]]'],
  [false, 'ok write 1', 'ok cas [1 2]'],
  [false, 'ok enqueue 1', 'ok dequeue nil → 1'],
])('a pass has a note that nothing was read (%s): %s, %s', async (hasNote, ...operations) => {
  const { valid, notes } = await check(operations);
  expect([valid, notes.includes('cannot show')]).toEqual([true, hasNote]);
});

test.each([
  [true, '{:echo "a 7", :msg_id 3, :type "echo_ok"}'],
  [false, '{:echo "a 8", :type "echo_ok"}'],
  [false, '{:echo "a 7", :type "error"}'],
  [false, '{:type "echo_ok"}'],
])('valid is %s for an echo with the response %s', async (valid, body) => {
  expect((await check([`ok echo "a 7" → ${body}`])).valid).toBe(valid);
});

test('a note counts the requests without an echo', async () => {
  expect((await check(['ok echo 1', 'info echo 2'])).notes).toContain('1 request received no echo');
});

test.each([
  ['ok txn [[:append :a 9]]', 'ok txn [[:append :a 3]]', 'ok txn [[:r :a nil]] → [[:r :a #{9 3}]]'],
  ['ok append 9', 'ok append 3', 'ok read nil → #{9 3}'],
  ['ok append [0 9]', 'ok append [0 3]', 'ok read [0 nil] → [0 #{9 3}]'],
])('a set is rejected as the result of a list read: %s', async (...operations) => {
  await expect(check(operations)).rejects.toThrow('history:6: a read returned a set');
});

test.each([
  ['ok txn [[:w :a #{9 3}]]', 'ok txn [[:r :a #{3 9}]]'],
  ['ok txn [[:append :a #{9 3}]]', 'ok txn [[:r :a [#{3 9}]]]'],
])('a set may be a written value: %s', async (...operations) => {
  expect((await check(operations)).valid).toBe(true);
});

test.each([
  [true, 'ok read nil → 6', 'fail write 6'],
  [true, 'fail cas [2 6]', 'ok read nil → 6'],
  [false, 'fail write 6', 'ok read nil → 6'],
  [false, 'fail cas [nil 6]', 'ok read nil → 6'],
])(
  'an initial value is suggested (%s) unless a failed write explains it: %s, %s',
  async (hasHint, ...operations) => {
    const { valid, notes } = await check([...operations, 'ok write 2']);
    expect([valid, notes.includes('--initial 6')]).toEqual([false, hasHint]);
  },
);
