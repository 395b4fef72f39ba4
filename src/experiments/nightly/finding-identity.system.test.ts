import path from 'node:path';
import { expect, test } from 'vitest';
import { recordEvents } from '../../dev/testing/events.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { CombinationOptions } from './combinations.ts';
import { createChildJobRunner } from './run-job.ts';
import { startOrResumeNightly } from './run-nightly.ts';

const TARGET = path.join(import.meta.dirname, '../../dev/testing/durable-target.ts');
const RUN_S = 1_000;

/** Runs each combination once. The reported times leave no budget for anything else. */
async function runNight(forgetAt: string, all: readonly CombinationOptions[]) {
  using project = new ScratchProject();
  const shared = {
    target: TARGET,
    duration: '6s',
    rate: '100/s',
    nemesisInterval: '1s',
    set: [`forgetAt=${forgetAt}`],
  };
  const combinations = all.map((own, i) => ({
    id: `${i}`,
    target: 'store',
    options: { ...shared, ...own },
  }));
  const runJob = createChildJobRunner({ resultsDir: project.root, suite: 's' });
  const last = combinations.at(-1);
  const { result } = await startOrResumeNightly(
    {
      suite: {
        name: 's',
        file: undefined,
        budgetNs: all.length * RUN_S * 1e9,
        combinations,
        skipped: [],
      },
      shard: { index: 1, count: 1 },
      resultsDir: project.root,
      seed: undefined,
      retentionMs: Infinity,
      versionOf: () => 'v',
      runJob: async (job, signal) => ({
        ...(await runJob(job, signal)),
        seconds: RUN_S + Number(job.cell === last),
      }),
    },
    recordEvents(),
  );
  return result.findings;
}

test.concurrent('two bugs that lose writes under different faults are two findings', async () => {
  const findings = await runNight('restart+resume', [
    { workload: 'set', nemesis: 'kill' },
    { workload: 'set', nemesis: 'pause' },
  ]);
  expect(findings.map(({ name, cause }) => [name, cause?.sufficientFaults])).toEqual([
    [findings[0]?.name, ['restart']],
    [findings[0]?.name, ['pause']],
  ]);
});

test.concurrent('one bug that shows in three workloads and two kinds of violation is one finding', async () => {
  const findings = await runNight('restart', [
    { workload: 'set', nemesis: 'kill' },
    { workload: 'list-append', nemesis: 'kill' },
    // Without the final reads, the kind is `stale-or-lost`.
    { workload: 'register', nemesis: 'kill', stopOnViolation: true, duration: '3m' },
  ]);
  expect(findings.map(({ runs }) => runs.length)).toEqual([3]);
  expect(new Set(findings[0]?.runs.map(({ kind }) => kind)).size).toBeGreaterThan(1);
});
