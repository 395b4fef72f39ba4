import path from 'node:path';
import { expect, test } from 'vitest';
import { recordEvents } from '../../dev/testing/events.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { NightlyRunJob } from './job.ts';
import { createChildJobRunner } from './run-job.ts';
import { startOrResumeNightly } from './run-nightly.ts';

const OPTIONS = {
  target: path.join(import.meta.dirname, '../../dev/testing/durable-target.ts'),
  workload: 'set',
  nemesis: 'kill',
  duration: '6s',
  rate: '100/s',
  nemesisInterval: '1s',
  set: ['forgetAt=restart'],
};

/** Runs `count` jobs, then ends as a kill would, and returns the job that was next. */
async function killNight(resultsDir: string, digit: string, count: number, options = {}) {
  const runJob = createChildJobRunner({ resultsDir, suite: 's' });
  const combinations = [{ id: 'set', target: 'store', options: { ...OPTIONS, ...options } }];
  const jobs: NightlyRunJob[] = [];
  const night = startOrResumeNightly(
    {
      suite: { name: 's', file: undefined, budgetNs: 1e13, combinations, skipped: [] },
      shard: { index: 1, count: 1 },
      resultsDir,
      seed: undefined,
      retentionMs: Infinity,
      commit: { id: digit.repeat(40), hasChanges: false },
      versionOf: () => 'v',
      runJob: async (job, signal) => {
        if (jobs.push(job) > count) throw new Error('killed');
        return runJob(job, signal);
      },
    },
    recordEvents(),
  );
  await expect(night).rejects.toThrow('killed');
  return jobs.at(-1);
}

test('a night that is killed right after a finding leaves a replay, which gets the current excuses', async () => {
  using project = new ScratchProject();
  expect(await killNight(project.root, 'a', 1)).toMatchObject({ purpose: 'repeat' });
  const next = await killNight(project.root, 'b', 0, { allowDocumented: true });
  expect(next).toMatchObject({
    purpose: 'replay',
    options: { allowDocumented: true },
    replay: { finding: { kind: 'lost-write' } },
  });
  expect(next?.replay?.content.faults).not.toEqual([]);
});
