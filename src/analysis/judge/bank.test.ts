import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { judgeFile, type JudgeOptions, type VerdictWithNotes } from './judge.ts';

const directory = await mkdtemp(join(tmpdir(), 'gong-bank-'));
afterAll(() => rm(directory, { recursive: true }));

/**
 * Checks sequential bank operations, each given as the EDN value of a transfer or of a read result.
 */
async function checkBank(
  calls: readonly string[],
  options: JudgeOptions = {},
): Promise<VerdictWithNotes> {
  const file = join(directory, 'history.edn');
  const lines = calls.flatMap((value, process) => {
    const f = value.includes(':from') ? 'transfer' : 'read';
    const input = f === 'read' ? 'nil' : value;
    return [
      `{:process ${process}, :type :invoke, :f :${f}, :value ${input}}\n`,
      `{:process ${process}, :type :ok, :f :${f}, :value ${value}}\n`,
    ];
  });
  await writeFile(file, lines.join(''));
  return judgeFile(file, options);
}

const from = (state: Json): JudgeOptions => ({
  reading: { firstStates: { all: { type: 'known', state } } },
});

const MOVED = '{:from 0, :to 1, :amount 5}';

test('a bank history with consistent transfers is valid, with the total taken from the first read', async () => {
  const calls = ['{0 40, 1 60}', MOVED, '{0 35, 1 65}', '[[1 65] [0 35]]', '100'];
  const { verdict, remarks } = await checkBank(calls);
  expect(verdict).toMatchObject({ valid: true, model: 'bank' });
  expect(remarks).toEqual([expect.stringMatching(/\(100\).*--total/)]);
});

test.each([
  ['a wrong total', ['{0 40, 1 60}', MOVED, '{0 35, 1 60}'], /95\b.*100/],
  ['a wrong sum', ['{0 40, 1 60}', '99'], /99\b.*100/],
  ['an account missing', ['{0 40, 1 60}', '{0 100}'], /"1"/],
  ['a new account', ['{0 40, 1 60}', '{0 40, 1 50, 2 10}'], /"2"/],
  ['an overdrawn account', ['{0 -5, 1 105}'], /-5 .*"0"/],
])('a bank read that finds %s is a violation', async (_, calls, pattern) => {
  const { verdict } = await checkBank(calls, { model: 'bank' });
  expect(verdict).toMatchObject({
    valid: false,
    failures: [{ sentence: expect.stringMatching(pattern) }],
  });
});

test('a bank read that misses a completed transfer is a violation', async () => {
  const { verdict } = await checkBank(['{0 40, 1 60}', MOVED, '{0 40, 1 60}'], { model: 'bank' });
  expect(verdict).toMatchObject({ valid: false, failures: [{ couldNotPlace: { line: 5 } }] });
});

test('the initial state of a bank may be given as all balances or as their total', async () => {
  const calls = [MOVED, '{0 35, 1 65}'];
  for (const [state, valid] of [
    [100, true],
    [{ '0': 40, '1': 60 }, true],
    [99, false],
    [{ '0': 35, '1': 65 }, false],
  ] as const) {
    const { verdict, remarks } = await checkBank(calls, from(state));
    expect(verdict.valid, JSON.stringify(state)).toBe(valid);
    expect(remarks.join()).not.toContain('--total');
  }
});

test('accounts may be overdrawn only in the model overdraft-bank', async () => {
  const calls = ['{0 3, 1 0}', MOVED, '{0 -2, 1 5}'];
  expect((await checkBank(calls)).verdict.valid).toBe(false);
  const overdrawn = await checkBank(calls, { model: 'overdraft-bank' });
  expect(overdrawn.verdict.valid).toBe(true);
});
