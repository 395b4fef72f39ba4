import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { FLAWED_TARGET_PATH, ScratchProject } from '../../dev/testing/scratch-project.ts';
import { computeVersionHashes, startOrResumeNightly } from './run-nightly.ts';
import { mergeShards } from './merge-shards.ts';
import type { RunLogFields } from './run-facts.ts';
import type { NightlyRunJob } from './job.ts';
import { recordEvents } from '../../dev/testing/events.ts';

const COMBINATIONS = ['a', 'b'].map((id) => ({
  id,
  target: 'store',
  options: { duration: '1s' },
  plantedBugs: ['client-loses-writes'],
}));
const pass = ({ purpose }: NightlyRunJob): RunLogFields => ({
  exit: purpose === 'control' ? 1 : 0,
});

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'] });
});
afterEach(() => {
  vi.useRealTimers();
});

/** Runs a suite with a budget of two runs, one minute after the previous call. */
function runSuite(
  resultsDir: string,
  { name = 's', index = 1, count = 2, version = 'v', isInterrupted = false, facts = pass },
) {
  vi.setSystemTime(Date.now() + 60_000);
  const controller = new AbortController();
  let runs = 0;
  return startOrResumeNightly(
    {
      suite: { name, file: undefined, budgetNs: 20e9, combinations: COMBINATIONS, skipped: [] },
      shard: { index, count },
      resultsDir,
      seed: undefined,
      retentionMs: Infinity,
      versionOf: () => version,
      buildOf: () => version,
      runJob: async (job) => {
        if (isInterrupted && ++runs === 2) controller.abort();
        return { facts: facts(job), seconds: 10 };
      },
    },
    { signal: controller.signal, onEvent: () => {} },
  );
}

function machines({ root }: ScratchProject) {
  const at = (...names: readonly string[]) => path.join(root, ...names);
  return {
    at,
    run: (index: number, options: Parameters<typeof runSuite>[1] = {}) =>
      runSuite(at('parts', `m${index}`), { index, ...options }),
    merge: async (options: { force?: boolean; suite?: string; resultsDir?: string } = {}) =>
      (await mergeShards([at('parts')], { resultsDir: at('all'), ...options }, recordEvents()))
        .result,
  };
}

test('a merge does not hide a failed suite behind a later one', async () => {
  using project = new ScratchProject();
  const { run, merge } = machines(project);
  await run(1, { name: 'safety', facts: () => ({ exit: 1, finding: 'lost' }) });
  await run(2, { name: 'safety' });
  for (const name of ['other', 'smoke']) for (const index of [1, 2]) await run(index, { name });
  await expect(merge()).rejects.toMatchObject({ code: 'GONG-E561' });
  await expect(merge({ suite: 'typo' })).rejects.toMatchObject({ code: 'GONG-E411' });
  expect(await merge({ suite: 'safety' })).toMatchObject({ suite: 'safety', exit: 1 });
  expect(await merge()).toMatchObject({ suite: 'smoke', exit: 0 });
});

test('a shard that was merged is outdated once another shard runs again', async () => {
  using project = new ScratchProject();
  const { at, run, merge } = machines(project);
  for (const index of [1, 2]) await run(index);
  const { night } = await merge();
  expect(readFileSync(at('all/nights', night, 'index.html'), 'utf8')).not.toContain('id="earlier"');
  expect((await merge()).exit).toBe(0);
  copyFileSync(at('all/nights/log.jsonl'), at('parts/m1/nights/log.jsonl'));
  await run(1);
  for (const name of ['elsewhere', 'all', 'all']) {
    expect(await merge({ resultsDir: at(name) })).toMatchObject({
      exit: 75,
      reasons: [{ subject: 'shard 2/2' }],
    });
  }
});

test('a shard that tested an older version of a target is outdated', async () => {
  using project = new ScratchProject();
  const { run, merge } = machines(project);
  await run(1);
  await run(2, { version: 'new' });
  expect(await merge()).toMatchObject({ exit: 75, reasons: [{ subject: 'shard 1/2' }] });
  expect((await merge({ force: true })).exit).toBe(0);
});

test.each([
  ['v', 0, 0, 0],
  ['new', 0, 2, 0],
  ['new', 3, 2, 0],
])(
  'with version %s, the night after an interrupted one with exit %i performs %i runs and exits with %i',
  async (version, before, runs, exit) => {
    using project = new ScratchProject();
    const first = (job: NightlyRunJob) => (job.purpose === 'search' ? { exit: before } : pass(job));
    await runSuite(project.root, { isInterrupted: true, facts: first });
    const facts = vi.fn<typeof pass>(pass);
    const { result } = await runSuite(project.root, { version, facts });
    expect([facts.mock.calls.length, result.exit, result.controls.planted]).toEqual([
      runs,
      exit,
      1,
    ]);
  },
);

test('the version of a combination changes with its options and the files that they name', async () => {
  using project = new ScratchProject();
  const expectations = path.join(project.root, 'known.json');
  const versionWith = async (text: string, more: Record<string, string> = {}) => {
    writeFileSync(expectations, text);
    const cell = {
      id: 'a',
      target: 'store',
      options: {
        target: FLAWED_TARGET_PATH,
        nodes: '1',
        workload: 'rw-register',
        expect: expectations,
        ...more,
      },
    };
    return (await computeVersionHashes([cell], 'r')).versionOf(cell);
  };
  const version = await versionWith('[]');
  expect(await versionWith('[]', { duration: '7s' })).toBe(version);
  expect(await versionWith('[]', { rate: '7/s' })).not.toBe(version);
  expect(await versionWith('[ ]')).not.toBe(version);
});

test.each([
  [6, 0],
  [1, 0],
  [6, 6],
])(
  'a crash in a self-test run with exit %i is reported, and the next run decides: %i',
  async (controlExit, exit) => {
    using project = new ScratchProject();
    const seeds: string[] = [];
    const facts = ({ purpose, seed }: NightlyRunJob): RunLogFields => {
      seeds.push(seed);
      if (purpose === 'control') return { exit: controlExit, crash: 'corrupt page' };
      return { exit: seeds.length === 1 ? 0 : exit };
    };
    const { folder, result } = await runSuite(project.root, { facts });
    expect(seeds).toEqual([seeds[0], seeds[1], seeds[1]]);
    expect(result).toMatchObject({ exit, controls: { planted: 0 } });
    for (const name of ['night.json', 'summary.md', 'junit.xml', 'index.html']) {
      expect(readFileSync(path.join(folder, name), 'utf8')).toContain('corrupt page');
    }
  },
);
