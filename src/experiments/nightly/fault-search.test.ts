import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { readScheduleFile } from '../../harness/faults/schedule-file.ts';
import { defined } from '../../lib/assert.ts';
import { withFaultSearch } from './fault-search.ts';
import type { LoggedRun } from './log.ts';
import type { NightlyRunJob } from './job.ts';
import { readSuite } from './suite.ts';

async function readCombinations(project: ScratchProject, suite: object) {
  const config = project.writeJson('gong.config.json', { suites: { nightly: suite } });
  return (await readSuite(undefined, { config })).combinations;
}

test('only a suite that names no faults gets them from the search', async () => {
  using project = new ScratchProject();
  const searched = async (suite: object) =>
    (await readCombinations(project, suite))
      .filter(({ drawableFaults }) => drawableFaults !== undefined)
      .map(({ options }) => options['nemesis']);
  expect(await searched({})).toEqual(['partition', 'kill', 'pause', 'partition,kill,pause']);
  expect(await searched({ nemeses: ['kill'] })).toEqual([]);
});

test.each([{ faultDuration: '500' }, { faultsAtOnce: 0 }])(
  'the invalid option %j is an error, and does not remove the default faults',
  async (options) => {
    using project = new ScratchProject();
    await expect(readCombinations(project, { options })).rejects.toMatchObject({ kind: 'usage' });
  },
);

test('default faults that do not fit the duration cause a warning', async () => {
  using project = new ScratchProject();
  const suites = { nightly: { options: { duration: '1s' } } };
  const config = project.writeJson('gong.config.json', { suites });
  expect((await readSuite(undefined, { config })).warnings?.join()).toContain('--nemesis kill');
});

test('a combination with a schedule is not named as one without faults', async () => {
  using project = new ScratchProject();
  const faults = [{ kind: 'kill', shape: 'one', at: '2s', duration: '1s' }];
  const schedule = project.writeJson('faults.json', { schema: 1, faults });
  const found = await readCombinations(project, { options: { schedule }, simulated: false });
  expect(found.map(({ id }) => id)).toEqual(['raft register schedule']);
});

test('later runs get a drawn schedule, a failed seed repeats it, and an inconclusive one is replaced', async () => {
  using project = new ScratchProject();
  const combinations = await readCombinations(project, {});
  const cell = defined(
    combinations.find(({ id }) => id.endsWith(' kill')),
    'the kill combination',
  );
  const runs: LoggedRun[] = [];
  /** Returns the schedule of each attempt; undefined for an ordinary plan. */
  const perform = async (seed: string, ...exits: number[]) => {
    const files: (string | undefined)[] = [];
    const runJob = async ({ options }: NightlyRunJob) => {
      files.push(options.schedule);
      return { facts: { exit: exits.shift() ?? null }, seconds: 1 };
    };
    const options = { folder: project.root, combinations, runs: () => runs };
    const job = { cell, seed, purpose: 'search', options: {}, why: '' } as const;
    const { facts } = await withFaultSearch(runJob, options)(job, new AbortController().signal);
    runs.push({ ...facts, cell: cell.id, seed, purpose: 'search' } as LoggedRun);
    return files.map((file) => file && readScheduleFile(file).faults);
  };
  expect(await perform('1', 0)).toEqual([undefined]);
  const failed = await perform('2', 1);
  expect(failed).toEqual([expect.arrayContaining([expect.objectContaining({ kind: 'kill' })])]);
  runs.push({ cell: cell.id, seed: '2', purpose: 'repeat', exit: 0 } as LoggedRun);
  expect(await perform('2', 0)).toEqual(failed);
  expect(await perform('3', 5, 0)).toEqual([expect.any(Array), undefined]);
  expect(runs.map(({ exit }) => exit)).toEqual([0, 1, 0, 0, 0]);
});
