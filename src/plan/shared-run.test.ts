import { expect, test } from 'vitest';
import { ScratchProject } from '../dev/testing/scratch-project.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../lib/options/values.ts';
import { planSoleWorkload, planRun, stopsOnViolation } from './run-plan.ts';
import { canShareRun } from './shared-run.ts';

const read = (given: Partial<RunFlags>) =>
  planRun({ ...DEFAULT_RUN_FLAGS, workload: 'register,txn,set', ...given });

test('the workloads share the clients and the rate, but no key', async () => {
  const { workloads } = await read({ rate: '300/s' });
  const loads = workloads.map(({ load }) => [load.concurrency, load.ratePerSecond]);
  expect(loads).toEqual([
    [4, 100],
    [3, 100],
    [3, 100],
  ]);
  expect(workloads.map((one) => one.ownKeyPrefix)).toEqual(['w1-', 'w2-', 'w3-']);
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
  await expect(planSoleWorkload(flags)).rejects.toMatchObject({ code: 'GONG-E930' });
});

test('the queue of NATS, which has its own Raft group, shares no run', async () => {
  const canShare = async (workload: string) => {
    const { system, workloads } = await read({ target: 'nats', workload });
    return canShareRun(system, workloads[0].workload);
  };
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
  const plan = await read({ ...flags, stopOnViolation: true });
  const { workloads, audit } = plan;
  expect([stopsOnViolation(plan), ...workloads.map((one) => one.stopOnViolation)]).toEqual([
    true,
    true,
    false,
  ]);
  expect([audit?.isolation?.kind, audit?.restart]).toEqual(['partition', undefined]);
});

test.each(['rw-register,counter', 'counter,rw-register'])(
  'the steps of a clock stay within the smallest offset that is promised to %s',
  async (workload) => {
    using project = new ScratchProject();
    const target = project.write(
      'store.ts',
      `const clockOffset = { maxNs: 500e6, mayExitBeyond: true };
      export const target = {
        functions: ['read', 'write', 'incr'], nodes: 3,
        launch: () => ({ command: 'true' }), probe: async () => ({}), connect: () => ({}),
        promises: ({ model }) => ({ consistency: 'linearizable', ...(model === 'counter' && { clockOffset }) }),
      };`,
    );
    const { faults } = await read({ target, workload });
    expect(faults.nemeses.get('clock')).toHaveProperty('absorbExit');
  },
);
