import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { NightlyLog } from './log.ts';
import type { LoggedRun } from './log-line.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { mergeShards } from './merge-shards.ts';
import type { MergeableNightlyResult } from './result.ts';
import { recordEvents } from '../../dev/testing/events.ts';

const ENTRY_POINT = path.join(import.meta.dirname, '../../cli/gong.mjs');
const COMBINATIONS = ['a', 'b', 'c', 'd'];
const PASSED = { exit: EXIT.pass, findings: [] };

let scratch = '';
beforeAll(() => void (scratch = mkdtempSync(path.join(tmpdir(), 'gong-merge-'))));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

function merge(folder: string, ...shards: readonly string[]) {
  const args = [ENTRY_POINT, 'merge', ...shards, '--results-dir', path.join(scratch, folder)];
  return spawnSync(process.execPath, args, { encoding: 'utf8' });
}

/** Creates the results directory of a shard that ran one combination and has one finding. */
function shard(
  name: string,
  index: number,
  its: Partial<MergeableNightlyResult> = {},
  logged?: readonly Partial<LoggedRun>[],
): string {
  const root = path.join(scratch, name);
  const night = `20261221T02000${index}Z-s-${index}-of-4`;
  const folder = path.join(root, 'nights', night);
  const directory = path.join(root, 's', 'run');
  for (const made of [folder, directory]) mkdirSync(made, { recursive: true });
  const at = `2026-12-21T02:00:0${index}.000Z`;
  const cell = COMBINATIONS[index - 1] ?? '';
  const run: LoggedRun = {
    type: 'run',
    night,
    cell,
    seed: '7',
    purpose: 'search',
    at,
    seconds: 9,
    exit: 1,
    finding: 'x: not linearizable',
    directory: 'elsewhere/s/run',
    version: 'v',
  };
  const schedule = `elsewhere/nights/${night}/finding-1-2.json`;
  writeFileSync(path.join(folder, 'finding-1-2.json'), String(index));
  const again = {
    command: `npx gong run --schedule ${schedule}`,
    how: 'h',
    failed: index,
    runs: 9,
  };
  // This is the format of the last release.
  const result: Omit<MergeableNightlyResult, 'reasons' | 'excused'> = {
    schema: 1,
    night,
    suite: 's',
    startedAt: at,
    exit: EXIT.violation,
    seconds: 9,
    findings: [{ name: 'x: not linearizable', sentence: 'lost', runs: [run], again }],
    controls: { planted: 3, found: index - 1 },
    earlierControls: { planted: 0, found: 0 },
    blind: null,
    cells: [{ cell, runs: 1, exit: 1, why: null, lastAt: at }],
    problems: ['left out'],
    shard: { index, count: 4 },
    combinations: COMBINATIONS,
    simulated: [],
    ...its,
  };
  writeFileSync(path.join(folder, 'night.json'), JSON.stringify(result));
  const log = new NightlyLog(path.join(root, 'nights', 'log.jsonl'));
  log.add({ type: 'begin', night, suite: 's', shard: `${index}/4`, at });
  const { finding: _finding, ...passed } = { ...run, exit: 0 };
  for (const line of logged?.map((each) => ({ ...passed, ...each })) ?? [run]) log.add(line);
  return root;
}

test('four shards merge into one result that lists each combination once and one finding', () => {
  const shards = [3, 1, 4, 2].map((index) => shard(`machine${index}`, index));
  const { status, stderr } = merge('whole', ...shards);
  expect([status, stderr]).toEqual([1, expect.stringContaining('20261221T020001Z-s')]);
  const nights = path.join(scratch, 'whole/nights');
  const folder = path.join(nights, '20261221T020001Z-s');
  const night = JSON.parse(
    readFileSync(path.join(folder, 'night.json'), 'utf8'),
  ) as MergeableNightlyResult;
  expect(night.cells.map(({ cell, runs }) => [cell, runs])).toEqual(
    COMBINATIONS.map((id) => [id, 1]),
  );
  expect(night.controls).toEqual({ planted: 12, found: 6 });
  expect(night.problems).toEqual(['left out']);
  const [finding, ...others] = night.findings;
  expect([others.length, finding?.runs.length]).toEqual([0, 4]);
  expect(finding?.runs.every(({ directory = '' }) => existsSync(directory))).toBe(true);
  // The merged finding keeps the command with the highest failure rate, and its schedule is copied.
  const schedule = finding?.again?.command.split(' ').at(-1) ?? '';
  expect(readFileSync(schedule, 'utf8')).toBe('4');
  for (const name of ['summary.md', 'junit.xml', 'index.html']) {
    expect(existsSync(path.join(folder, name))).toBe(true);
  }
  // The merged log shows the runs of all machines as one finished nightly run.
  const log = new NightlyLog(path.join(nights, 'log.jsonl'));
  expect(log.runs.map(({ cell }) => cell).toSorted()).toEqual(COMBINATIONS);
  const names = [...log.runs, ...log.marks].map((line) => line.night);
  expect(new Set(names)).toEqual(new Set(['20261221T020001Z-s']));
  expect(log.marks.every(({ type }) => type === 'end')).toBe(true);
});

test('a merge with a missing shard names the shard and exits with 75', () => {
  const shards = [1, 2, 4].map((index) => shard(`green${index}`, index, PASSED, [{}]));
  const { status, stdout } = merge('missing', ...shards);
  expect(status).toBe(75);
  expect(stdout).toContain('shard 3/4 is missing');
  expect(stdout).toMatch(/^\| c +\| +0 \| not run/m);
});

test('gong merge rejects duplicate shards, shards of other suites and empty directories', () => {
  const first = shard('first', 1);
  const refusals = [
    [shard('again', 1), 'GONG-E413'],
    [shard('other', 2, { combinations: ['a', 'b'] }), 'GONG-E412'],
    [shard('fewer', 2, { shard: { index: 2, count: 2 } }), 'GONG-E412'],
    [mkdtempSync(path.join(scratch, 'empty-')), 'GONG-E411'],
  ] as const;
  for (const [other, code] of refusals) {
    const { status, stderr } = merge('refused', first, other);
    expect([status, stderr]).toEqual([64, expect.stringContaining(code)]);
  }
});

/**
 * Creates four shards below one directory. The first three pass, and `logged` sets the runs of the
 * last.
 */
function createShards(name: string, logged: readonly Partial<LoggedRun>[] = [{}]): string {
  for (const index of [1, 2, 3]) shard(`${name}/gong-${index}`, index, PASSED, [{}]);
  const cells = [{ cell: 'd', runs: logged.length, exit: 0, why: null, lastAt: null }];
  shard(`${name}/deep/er/results`, 4, { ...PASSED, cells }, logged);
  return path.join(scratch, name);
}

async function mergeAndRead(directories: readonly string[], force: boolean = false) {
  const resultsDir = mkdtempSync(path.join(scratch, 'merged-'));
  const { result } = await mergeShards(directories, { resultsDir, force }, recordEvents());
  return { ...result, texts: result.reasons.map(({ subject, text }) => `${subject}: ${text}`) };
}

/** Logs the start of another nightly run of shard 1 or 4. */
function beginNightlyRun(
  root: string,
  index: 1 | 4,
  at: string,
): { log: NightlyLog; night: string } {
  const machine = index === 1 ? 'gong-1' : 'deep/er/results';
  const log = new NightlyLog(path.join(root, machine, 'nights/log.jsonl'));
  const night = `${at.replaceAll(/[-:]/g, '')}-s-${index}-of-4`;
  log.add({ type: 'begin', night, suite: 's', shard: `${index}/4`, at });
  return { log, night };
}

test('shards are found at any depth, also beside the output of an earlier merge', async () => {
  const root = createShards('depth');
  await mergeShards([root], { resultsDir: path.join(root, 'results') }, recordEvents());
  expect(await mergeAndRead([root])).toMatchObject({ exit: 0, reasons: [] });
});

test('an earlier merge into the directory of the shards does not hide them', async () => {
  const root = createShards('in-place');
  await mergeShards([root], { resultsDir: root }, recordEvents());
  rmSync(path.join(root, 'gong-2'), { recursive: true });
  expect((await mergeAndRead([root])).texts).toEqual([
    expect.stringContaining('shard 2/4 is missing'),
  ]);
});

test('a single artifact that was unpacked into the directory is one shard of four', async () => {
  const root = shard('single', 1, PASSED, [{}]);
  for (const directories of [[root], ['nights', 's'].map((name) => path.join(root, name))]) {
    const { exit, reasons } = await mergeAndRead(directories);
    expect([exit, reasons.length]).toEqual([75, 3]);
  }
});

test('a machine that has only the previous merged log counts as a missing shard', async () => {
  const root = createShards('cached');
  const resultsDir = path.join(scratch, 'cache');
  await mergeShards([root], { resultsDir }, recordEvents());
  rmSync(path.join(root, 'gong-2'), { recursive: true });
  cpSync(path.join(resultsDir, 'nights/log.jsonl'), path.join(root, 'gong-2/nights/log.jsonl'));
  expect((await mergeAndRead([root])).texts).toEqual([
    expect.stringContaining('shard 2/4 is missing'),
  ]);
});

test('a killed shard is reported as incomplete, with its own finding instead of its previous result', async () => {
  const root = createShards('killed');
  const at = '2026-12-21T02:00:05Z';
  const { log, night } = beginNightlyRun(root, 4, at);
  const incomplete = expect.stringContaining('shard 4/4: the shard is incomplete');
  expect(await mergeAndRead([root], true)).toMatchObject({ exit: 75, texts: [incomplete] });
  const run = { night, at, cell: 'd', seed: '1', seconds: 1, exit: 1, version: 'v' };
  log.add({ ...run, type: 'run', purpose: 'search', finding: 'lost' });
  expect(await mergeAndRead([root], true)).toMatchObject({
    exit: 1,
    texts: ['d: lost', incomplete],
    findings: [{ name: 'lost' }],
  });
});

test.each(['2026-12-21T02:10:00Z', '2026-12-22T02:00:00Z'])(
  'shards that did not run again when another one did at %s are outdated',
  async (at) => {
    const root = createShards(`outdated-${Date.parse(at)}`);
    const { night } = beginNightlyRun(root, 1, at);
    const nights = path.join(root, 'gong-1/nights');
    const before = readFileSync(path.join(nights, '20261221T020001Z-s-1-of-4/night.json'), 'utf8');
    const cells = [{ cell: 'a', runs: 1, exit: 0, why: null, lastAt: at }];
    mkdirSync(path.join(nights, night));
    const result = { ...JSON.parse(before), night, startedAt: at, cells };
    writeFileSync(path.join(nights, night, 'night.json'), JSON.stringify(result));
    const outcome = await mergeAndRead([root]);
    expect(outcome).toMatchObject({ exit: 75, startedAt: at });
    expect(outcome.texts).toEqual(
      [2, 3, 4].map((index) => expect.stringContaining(`shard ${index}/4: the shard is outdated`)),
    );
    expect(outcome.cells.map(({ runs }) => runs)).toEqual([1, 0, 0, 0]);
    expect((await mergeAndRead([root], true)).exit).toBe(0);
  },
);

test('a shard that the last release wrongly passed is re-evaluated from its log', async () => {
  const lastWins = createShards('last-wins', [{ exit: 3, sentence: 'p99 < 1ms' }, { seed: '8' }]);
  expect(await mergeAndRead([lastWins])).toMatchObject({ exit: 3, texts: ['d: p99 < 1ms'] });
  const control = { purpose: 'control', exit: 64 } as const;
  expect(await mergeAndRead([createShards('given-up', [{}, control, control])])).toMatchObject({
    exit: 64,
    texts: [expect.stringContaining('was abandoned')],
  });
});
