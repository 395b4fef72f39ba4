import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { MeasuredRun } from '../compare/comparison-report.ts';
import { dimensionOfSetting } from './matrix.ts';
import type { SweepDefinition } from './plan.ts';
import { SweepStore } from './folder.ts';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';

const MATRIX = ['--set', 'raft.fsync=always,interval', '--set', 'raft.batchDelay=0ms,2ms'];

let resultsDir = '';
beforeAll(() => void (resultsDir = mkdtempSync(path.join(tmpdir(), 'gong-sweep-'))));
afterAll(() => rmSync(resultsDir, { recursive: true, force: true }));

function gong(...args: readonly string[]) {
  return runWithCapturedOutput([...args, '--results-dir', resultsDir], () =>
    Promise.reject(new Error('no run may start')),
  );
}

const HUNDRED = Array.from({ length: 100 }, (_, i) => i + 1).join();

test.each([
  ['no varied setting', ['--set', 'raft.fsync=always'], 'GONG-E360'],
  ['the same value twice', ['--set', 'raft.fsync=always,always'], 'raft.fsync has only one value'],
  ['an unknown value in one combination', ['--set', 'raft.fsync=always,often'], 'GONG-E052'],
  ['an invalid shard', [...MATRIX, '--shard', '5/4'], 'GONG-E361'],
  [
    '10,000 runs',
    [
      '--set',
      `raft.maxInflightAppends=${HUNDRED}`,
      '--set',
      `raft.maxEntriesPerAppend=${HUNDRED}`,
      '--repeat',
      '1',
    ],
    '10000 runs and would take 1.3 days',
  ],
])('gong sweep with %s fails with a usage error', async (_, args, expected) => {
  const { exit, stderr } = await gong('sweep', ...args);
  expect(stderr).toContain(expected);
  expect(exit).toBe(64);
});

test('gong sweep --dry-run prints the number of runs and the estimated time', async () => {
  const { exit, stderr } = await gong('sweep', ...MATRIX, '--shard', '1/2', '--dry-run');
  expect(stderr).toMatch(/^gong sweep {2}6 runs: about 85.8 s\n {2}.*-1-of-2$/m);
  expect(exit).toBe(0);
});

const DEFINITION: SweepDefinition = {
  schema: 1,
  id: 'abc',
  words: [],
  dimensions: [dimensionOfSetting('a', ['=1,2'])],
  repeat: 1,
  seed: '1',
  hasFaults: false,
  shard: { index: 1, count: 2 },
  machine: 'one',
};

/** Writes a shard directory that contains one finished run. */
async function shard(name: string, runNumber: number, overrides: Partial<SweepDefinition> = {}) {
  const root = path.join(resultsDir, name);
  const store = new SweepStore(root);
  await store.initialize({ ...DEFINITION, ...overrides });
  const known = { pair: 1, seed: '1-1', directory: null, startedAt: null, exit: 0, kept: true };
  const run: MeasuredRun = { variant: runNumber - 1, ...known, values: { p50: runNumber * 1e6 } };
  await store.saveRun(runNumber, run);
  return root;
}

test('gong merge combines shards into one sweep and escapes spreadsheet formulas in runs.csv', async () => {
  const shards = [await shard('first', 1), await shard('second', 2)];
  const { exit, stdout } = await gong('merge', ...shards);
  expect(stdout).toMatch(/a==1 +1 +1 +- +1.00 ms/);
  expect(exit).toBe(0);
  const csv = readFileSync(path.join(resultsDir, 'sweep/abc/runs.csv'), 'utf8').split('\n');
  expect(csv[1]).toMatch(/^1,'=1,1,1-1,/);
  expect(csv[2]).toMatch(/^2,2,1,1-1,/);
});

test('gong merge rejects shards of different sweeps or machine types', async () => {
  const first = await shard('one', 1);
  const other = await gong('merge', first, await shard('other', 2, { id: 'def' }));
  expect([other.exit, other.stderr]).toEqual([64, expect.stringContaining('GONG-E365')]);
  const foreign = await gong('merge', first, await shard('foreign', 2, { machine: 'two' }));
  expect([foreign.exit, foreign.stderr]).toEqual([64, expect.stringContaining('GONG-E366')]);
  const none = await gong('merge', import.meta.dirname);
  expect([none.exit, none.stderr]).toEqual([64, expect.stringContaining('GONG-E363')]);
});
