import path from 'node:path';
import { expect, test } from 'vitest';
import { NightlyLog } from './log.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { evaluateSelfTests } from './self-test-results.ts';
import { NightlyScheduler } from './scheduler.ts';

test('attempts to reproduce a finding leave time for the combinations that have not run', async () => {
  using project = new ScratchProject();
  using failed = await createSampleRunDirectory({ isStale: true });
  const found = { exit: 1, finding: 'stale', directory: failed.paths.root };
  const night = new NightlyScheduler({
    name: 'n',
    suite: 's',
    shard: { index: 1, count: 1 },
    folder: project.root,
    combinations: ['a', 'b', 'c'].map((id) => ({
      id,
      target: 'store',
      options: { duration: '2s' },
    })),
    versionOf: () => 'v',
    seeds: '1',
    simulatedSeeds: '1',
    budgetS: 50,
    log: new NightlyLog(path.join(project.root, 'log.jsonl')),
    runJob: async ({ cell }) => ({ facts: cell.id === 'a' ? found : { exit: 0 }, seconds: 10 }),
    signal: new AbortController().signal,
    report: () => {},
  });
  await night.run();
  expect(night.runs.map(({ cell, purpose }) => `${purpose} ${cell}`)).toEqual([
    'search a',
    'repeat a',
    'repeat a',
    'search b',
    'search c',
  ]);
});

test('a nightly run that misses its planted bugs tries three, beyond its budget, and proves nothing', async () => {
  using project = new ScratchProject();
  const options = { duration: '2s', workload: 'lock' };
  const night = new NightlyScheduler({
    name: 'n',
    suite: 's',
    shard: { index: 1, count: 1 },
    folder: project.root,
    combinations: [{ id: 'a', target: 'raft', options, plantedBugs: ['lock-granted-while-held'] }],
    versionOf: () => 'v',
    seeds: '1',
    simulatedSeeds: '1',
    budgetS: 20,
    log: new NightlyLog(path.join(project.root, 'log.jsonl')),
    runJob: async () => ({ facts: { exit: 0 }, seconds: 10 }),
    signal: new AbortController().signal,
    report: () => {},
  });
  await night.run();
  expect(night.runs.map(({ purpose }) => purpose)).toEqual([
    'search',
    'control',
    'control',
    'control',
  ]);
  expect(evaluateSelfTests(night.runs, []).blind).not.toBeNull();
});
