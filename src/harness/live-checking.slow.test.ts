import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { nemeses } from '../../nemesis/index.ts';
import { namedWorkloads } from '../../workloads/index.ts';
import { startRunJudge } from '../analysis/checks/index.ts';
import { judgeFile } from '../analysis/judge/index.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { createRunDir } from '../results/run-dir.ts';
import { planFaults } from './faults/plan.ts';
import { FakeStore } from './testing/fake-store.ts';
import { IDLE_RUN_HOOKS } from './testing/idle-hooks.ts';
import { SimulatedClock } from './testing/simulated-clock.ts';
import { executeSoleWorkload } from './testing/sole-workload.ts';

test.each([
  ['register', 'none'],
  ['register', 'partition,kill'],
  ['lin-kv', 'none'],
])('the live checker frees the finished keys of %s with faults %s', async (name, specs) => {
  await using results = await mkdtempDisposable(join(tmpdir(), 'gong-live-'));
  const [seed, durationNs, startedAt] = ['7', 30 * SECOND, new Date()];
  const paths = await createRunDir({ resultsDir: results.path, suite: 'run', seed, startedAt });
  const workload = defined(namedWorkloads.get(name), name);
  const { model } = workload;
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 3);
  const failures: string[] = [];
  const note = (text: string) => void failures.push(text);
  const options = { isWatching: false, memoryBytesMax: 2 ** 30, now: () => 0, note };
  await using judge = startRunJudge(paths.history, { model }, options);
  const capabilities = new Set(['processes', 'links'] as const);
  const faults = { specs, nemeses, capabilities, nodes: 3, seed, intervalNs: 5 * SECOND };
  const { events } = await clock.drive(
    executeSoleWorkload({
      ...IDLE_RUN_HOOKS,
      judge,
      seed,
      target: store.createFakeTarget(),
      settings: {},
      readMode: 'linearizable',
      up: async () => store.cluster(),
      workload,
      load: { concurrency: 6, keyOps: 10, values: undefined, ratePerSecond: undefined },
      nemeses,
      plan: specs === 'none' ? [] : planFaults({ ...faults, durationNs: durationNs / 2 }),
      durationNs,
      paths,
      clock,
      signal: new AbortController().signal,
    }),
  );
  while (judge.counts?.lines !== events && failures.length === 0) await setTimeout(20);
  expect(failures).toEqual([]);
  const { keys } = (await judgeFile(paths.history, { model })).verdict;
  expect(keys.total).toBeGreaterThan(1000);
  // The keys that get final reads stay open.
  const freed = () => judge.counts?.keysDecided;
  await expect.poll(freed, { timeout: 120_000 }).toBeGreaterThan(keys.total / 3);
  const verdict = await judge.verdict({ budgetNs: 120 * SECOND, memoryBytesMax: 2 ** 30 });
  expect([verdict.valid, verdict.keys, failures]).toEqual([true, keys, []]);
});
