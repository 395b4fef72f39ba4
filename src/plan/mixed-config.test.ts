import { expect, test } from 'vitest';
import { ScratchProject } from '../dev/testing/scratch-project.ts';
import { defined } from '../lib/assert.ts';
import { DEFAULT_RUN_FLAGS } from '../lib/options/values.ts';
import type { KnownViolationsFile } from './expectations.ts';
import { canShareRun, combineWorkloads, readWorkloadList } from './mixed-config.ts';
import { readRunConfig, type RunFlags } from './run-config.ts';

async function read(given: Partial<RunFlags>, expected?: KnownViolationsFile) {
  const flags = { ...DEFAULT_RUN_FLAGS, workload: 'register,txn,set', ...given };
  const list = await readWorkloadList(flags);
  const config = await combineWorkloads(defined(list[0], 'empty').config, list, flags, expected);
  return { ...config, workloads: config.workloads ?? [] };
}

test('the workloads share the clients and the rate, one seed and one target', async () => {
  const { workloads, target, seed } = await read({ rate: '300/s' });
  const loads = workloads.map(({ load }) => [load.concurrency, load.ratePerSecond]);
  expect(loads).toEqual([
    [4, 100],
    [3, 100],
    [3, 100],
  ]);
  expect(workloads.every((one) => one.target === target && one.seed === seed)).toBe(true);
});

test('a setting applies to the workloads that have it', async () => {
  const { workloads } = await read({ workload: 'lock,register', set: ['workload.readShare=0.9'] });
  expect(workloads.map(({ load }) => load.settings?.['readShare'])).toEqual([undefined, 0.9]);
});

test.for<[Partial<RunFlags>, string]>([
  [{ workload: 'register,Register' }, 'GONG-E931'],
  [{ workload: 'register,./seats.ts' }, 'GONG-E931'],
  [{ workload: 'register,g-counter' }, 'GONG-E931'],
  [{ workload: 'lin-kv,echo', bin: 'node.py' }, 'GONG-E931'],
  [{ workload: 'register,' }, 'GONG-E063'],
  [{ threshold: ['p99(read) < 1s'] }, 'GONG-E932'],
  [{ concurrency: '5' }, 'GONG-E933'],
  [{ set: ['workload.colour=1'] }, 'GONG-E934'],
])('%j is refused with %s', async ([flags, code]) => {
  await expect(read(flags)).rejects.toMatchObject({ code });
});

test('a command that takes one workload refuses a list', async () => {
  const flags = { ...DEFAULT_RUN_FLAGS, workload: 'register,set' };
  await expect(readRunConfig(flags)).rejects.toMatchObject({ code: 'GONG-E930' });
});

test('the queue of NATS, which has its own Raft group, shares no run', async () => {
  const canShare = async (workload: string) =>
    canShareRun(await readRunConfig({ ...DEFAULT_RUN_FLAGS, target: 'nats', workload }));
  expect([await canShare('register'), await canShare('queue')]).toEqual([true, false]);
});

test('the excuse of one workload keeps only that one from stopping the run, and limits the audit of all', async () => {
  using project = new ScratchProject();
  const target = project.write(
    'store.ts',
    `const weaknesses = [{ allows: ['lost-write'], faults: ['kill'], note: 'counters are volatile' }];
    export const target = {
      functions: ['read', 'write', 'incr'], nodes: 3, hasLeader: true,
      launch: () => ({ command: 'true' }), probe: async () => ({}), connect: () => ({}),
      promises: ({ model }) => ({ consistency: 'linearizable', ...(model === 'counter' && { weaknesses }) }),
    };`,
  );
  const flags = { target, workload: 'rw-register,counter', audit: true, allowDocumented: true };
  const { workloads, audit, stopOnViolation } = await read({ ...flags, stopOnViolation: true });
  expect([stopOnViolation, ...workloads.map((one) => one.stopOnViolation)]).toEqual([
    true,
    true,
    false,
  ]);
  expect([audit?.isolation?.kind, audit?.restart]).toEqual(['partition', undefined]);
});
