import { expect, test } from 'vitest';
import { growOnlySet } from '../../../workloads/eventual.ts';
import type { Client } from '../../contracts/client.ts';
import { nodeId } from '../../contracts/names.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { SECOND } from '../../lib/duration.ts';
import { type FakeRunResult, planFault, runOnFakeStore } from '../testing/fake-run.ts';
import type { SoleWorkloadOptions } from '../testing/sole-workload.ts';

/** The fake store has registers, so an add is a write. No check of the history follows. */
function runSet(
  plan: readonly PlannedFault[],
  ratePerSecond = 50,
  more: Partial<SoleWorkloadOptions> = {},
) {
  return runOnFakeStore(plan, (store) => {
    const target = store.createFakeTarget();
    const connect = (...args: Parameters<typeof target.connect>): Client => {
      const client = target.connect(...args);
      return {
        ...client,
        invoke: (one, ns) => client.invoke(one.f === 'add' ? { ...one, f: 'write' } : one, ns),
      };
    };
    return {
      workload: growOnlySet,
      target: { ...target, connect },
      load: { concurrency: 10, keyOps: 50, values: undefined, ratePerSecond },
      extendsSparseLoad: true,
      ...more,
    };
  });
}

function expectLoadToEndInLastFault({ history, faults, gateFailures }: FakeRunResult): void {
  const last = faults.reduce((a, b) => (b.healedNs > a.healedNs ? b : a));
  const adds = history.filter(({ f }) => f === 'add');
  const during = adds.filter(({ type, time }) => type === 'invoke' && time > last.startedNs);
  expect(during.length).toBeGreaterThan(0);
  expect(adds.at(-1)?.time).toBeLessThanOrEqual(last.healedNs - SECOND);
  expect(gateFailures).toEqual([]);
}

const NAMED = { victims: [nodeId('n4')], leader: undefined, value: { nodes: ['n4'] } };

test.each<[string, ...PlannedFault[]]>([
  ['a partition', planFault('partition:follower', 7, 3)],
  ['a pause after a kill', planFault('kill:leader', 1, 1), planFault('pause:one', 7, 3)],
  ['a kill of all nodes', planFault('kill:all', 7, 3)],
  ['a fault of a schedule', planFault('pause:one', 2, 8, { resolved: NAMED })],
  [
    'two overlapping faults',
    planFault('partition:follower', 2, 8, { lane: 0 }),
    planFault('pause:one', 7, 3, { lane: 1 }),
  ],
  [
    'a fault that another one overlaps',
    planFault('partition:follower', 2, 8, { lane: 0 }),
    planFault('pause:one', 3, 3, { lane: 1 }),
  ],
  [
    'a fault that had to wait for another one',
    planFault('pause:one', 2, 8, { lane: 0 }),
    planFault('partition:follower', 4, 3, { lane: 0 }),
  ],
])('the load ends during %s', async (_, ...plan) => {
  expectLoadToEndInLastFault(await runSet(plan));
});

test.each([1, 0.5, 0.25])(
  'at %d operations per second, the last fault waits for the load',
  async (rate) => {
    for (const seed of ['1', '2', '3'])
      expectLoadToEndInLastFault(
        await runSet([planFault('partition:follower', 7, 3)], rate, { seed }),
      );
  },
);

test('a fault that stops all nodes gets an update, even if reads have already failed', async () => {
  for (const seed of ['1', '2', '3', '4', '5', '6'])
    expectLoadToEndInLastFault(await runSet([planFault('kill:all', 9, 1)], 1, { seed }));
});

test('the end of the load is neither a stall nor an outage', async () => {
  const plan = [planFault('pause:one', 7, 3, { resolved: NAMED })];
  const { findings, statistics } = await runSet(plan, 20, { progressTimeoutNs: SECOND });
  expect(findings).toEqual([]);
  expect(statistics?.unavailability.durationNs).toBeLessThan(SECOND);
  expect(statistics?.phaseNs.recovery).toBe(0);
});

test('the load ends even if a fault becomes due after the last one, and waits for it', async () => {
  const plan = [
    planFault('pause:one', 2.001, 1, { lane: 0 }),
    planFault('partition:follower', 2, 8, { lane: 0 }),
  ];
  expect((await runSet(plan)).faults).toHaveLength(2);
});

test('updates follow a fault that a schedule ends earlier', async () => {
  const { history, faults } = await runSet([planFault('pause:one', 2, 3, { resolved: NAMED })]);
  const last = history.findLast(({ f }) => f === 'add');
  expect(last?.time).toBeGreaterThan((faults[0]?.healedNs ?? Infinity) + 4 * SECOND);
});

test('an interruption heals the last fault while it waits for an update', async () => {
  const interruption = new AbortController();
  const { store, interrupted } = await runSet([planFault('partition:follower', 7, 3)], 0.001, {
    extendsSparseLoad: false,
    signal: interruption.signal,
    onProgress: ({ elapsedNs }) => elapsedNs > 30 * SECOND && interruption.abort(),
  });
  expect([interrupted, store.activePartitionCount]).toEqual([true, 0]);
});
