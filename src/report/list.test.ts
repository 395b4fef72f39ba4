import { appendFileSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { LatencyHistogram } from '../analysis/statistics/latency.ts';
import { runPaths } from '../results/paths.ts';
import { readRecordedOptions } from './command-line.ts';
import { listRuns } from './list.ts';
import {
  createSampleRunDirectory,
  SAMPLE_MANIFEST,
  SAMPLE_STATISTICS,
} from './testing/sample-run.ts';

test('runs are listed newest first, despite partial, corrupt and unrelated directories', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const results = join(run.paths.root, '../..');
  const make = (name: string, files: Readonly<Record<string, string>>): void => {
    const directory = join(results, name);
    mkdirSync(directory, { recursive: true });
    for (const [file, text] of Object.entries(files)) writeFileSync(join(directory, file), text);
  };
  make('run/20261120T000000Z-crashed', { 'history.jsonl': '' });
  make('nightly/20261122T000000Z-damaged', {
    'manifest.json': '{',
    'verdict.json': 'no',
    'stats.json': '[]',
    'cluster.jsonl': '\n\n{"type":"outcome"',
  });
  make('run/foreign', { 'notes.txt': 'hello' });
  make('run/20261119T000000Z-odd/history.jsonl', {});
  writeFileSync(join(results, 'file'), '');
  symlinkSync('run/20261121T082207Z-7', join(results, 'latest'));
  const { runs, total } = await listRuns(results, 10);
  expect(total).toBe(3);
  expect(
    runs.map(({ directory, meaning, valid }) => [directory.slice(results.length), meaning, valid]),
  ).toEqual([
    ['/nightly/20261122T000000Z-damaged', 'no end', null],
    ['/run/20261121T082207Z-7', 'violation', false],
    ['/run/20261120T000000Z-crashed', 'no end', null],
  ]);
  expect(runs[1]).toMatchObject({
    exit: 1,
    workload: 'register',
    target: 'raft',
    nodes: 3,
    nemesis: 'partition:leader-minority',
    okPerSecond: 0.375,
    durationNs: 8e9,
    seed: '7',
  });
  expect((await listRuns(results, 1)).runs).toHaveLength(1);
});

test('the outcome is read from the last line of a long cluster log only', async () => {
  using run = await createSampleRunDirectory();
  const results = join(run.paths.root, '../..');
  const status = `${JSON.stringify({ time: 1, type: 'status', node: 'n'.repeat(1000) })}\n`;
  const outcome = `${JSON.stringify({ time: 2, type: 'outcome', exit: 5 })}\n`;
  writeFileSync(run.paths.cluster, status.repeat(1000) + outcome);
  expect((await listRuns(results, 1)).runs[0]?.meaning).toBe('proved nothing');
  appendFileSync(run.paths.cluster, status);
  expect((await listRuns(results, 1)).runs[0]?.meaning).toBe('no end');
});

test('the listed p99 comes from the merged histogram of all ok operations', async () => {
  using run = await createSampleRunDirectory();
  const fast = new LatencyHistogram();
  for (let i = 0; i < 98; i++) fast.record(1e6);
  const slow = new LatencyHistogram();
  for (let i = 0; i < 2; i++) slow.record(500e6);
  const [row] = SAMPLE_STATISTICS.rows;
  const rows = [
    { ...row, outcome: 'ok', f: 'read', histogram: fast.encode() },
    { ...row, outcome: 'ok', f: 'write', histogram: slow.encode() },
    { ...row, f: 'write', outcome: 'info', histogram: slow.encode() },
  ];
  writeFileSync(run.paths.stats, JSON.stringify({ ...SAMPLE_STATISTICS, rows }));
  const { runs } = await listRuns(join(run.paths.root, '../..'), 1);
  expect((runs[0]?.p99Ns ?? 0) / 500e6).toBeCloseTo(1, 2);
});

test('a missing results directory lists no runs', async () => {
  using run = await createSampleRunDirectory();
  rmSync(runPaths(run.paths.root).root, { recursive: true });
  expect(await listRuns(join(run.paths.root, '../../nowhere'), 5)).toMatchObject({ total: 0 });
});

test('--set values are parsed in both flag forms, and the last value of a name wins', () => {
  const argv = 'gong run --set a=1 --set=b=x=y --nodes 3 --set a=2'.split(' ');
  expect(readRecordedOptions({ argv, seed: '1' }).set).toEqual(['a=2', 'b=x=y']);
});

test('a run with a schedule is listed with its faults and settings', async () => {
  using run = await createSampleRunDirectory();
  const plan = ['leader', 'leader', 'ring'].map((shape) => ({ kind: 'partition', shape }));
  const config = { nemesis: 'none', schedule: 'trial.json' };
  const manifest = { ...SAMPLE_MANIFEST, config, plan, options: { set: ['w=1'] } };
  writeFileSync(run.paths.manifest, JSON.stringify(manifest));
  expect((await listRuns(join(run.paths.root, '../..'), 1)).runs).toMatchObject([
    { nemesis: 'partition:leader,partition:ring', set: ['w=1'] },
  ]);
});
