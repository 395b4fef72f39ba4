import { describe, expect, test } from 'vitest';
import { propertyTestRuns } from '../checker/testing/runs.ts';
import { checkHistoryLinearizability } from '../src/sim/search/verdict.ts';
import { defined } from '../src/lib/assert.ts';
import { SECOND } from '../src/lib/duration.ts';
import { workloads } from './index.ts';
import { recordInMemoryHistory } from '../src/dev/testing/in-process.ts';
import { STORE_BUGS_BY_WORKLOAD } from './testing/objects.ts';

/** The workloads that are checked per key. The others are tested against the planted stores, a mock API server or etcd. */
const BY_KEY = [...workloads.values()].filter(
  ({ check, name }) => check !== 'dependencies' && !['informer', 'lease', 'listing'].includes(name),
);
const NAMES = BY_KEY.map(({ name }) => name);

test('every workload that is checked per key has a list of flaws to find', () => {
  expect(NAMES.toSorted()).toEqual(Object.keys(STORE_BUGS_BY_WORKLOAD).toSorted());
});

test('only churn finds a store that forgets old writes, because others soon stop using old keys', async () => {
  const found: string[] = [];
  for (const name of ['register', 'rw-register', 'churn']) {
    const workload = defined(workloads.get(name), 'a workload');
    // Use ten new keys per second, like a run with thousands of operations per second.
    const options = { seed: 'forgotten', workload, flaw: 'forgotten', keyOps: 20 };
    const { valid } = checkHistoryLinearizability(
      name,
      await recordInMemoryHistory({ ...options, durationNs: 20 * SECOND }),
    );
    if (valid === false) found.push(name);
  }
  expect(found).toEqual(['churn']);
});

describe.each(BY_KEY)('the $name workload', (workload) => {
  const { name } = workload;

  test('reports no violation for a correct store, even with lost responses', async () => {
    for (const lossRate of [0, 0.02, 0.1]) {
      const events = await recordInMemoryHistory({
        seed: `correct ${lossRate}`,
        workload,
        lossRate,
      });
      const verdict = checkHistoryLinearizability(name, events);
      expect(verdict.illegal?.sentence).toBeUndefined();
      expect(verdict).toMatchObject({ valid: true, undecided: [] });
      expect(verdict.operations).toBeGreaterThan(300);
      const ok = new Set(events.filter(({ type }) => type === 'ok').map(({ f }) => f));
      expect(ok).toEqual(new Set(workload.functions));
    }
  });

  test('is decided after dense outages, in which most of 150 clients time out', async () => {
    const load = { concurrency: 150, ratePerSecond: 300, keyOps: 200, durationNs: 8 * SECOND };
    const events = await recordInMemoryHistory({ seed: '1', workload, outageShare: 1, ...load });
    expect(checkHistoryLinearizability(name, events)).toMatchObject({ valid: true, undecided: [] });
  });

  test.each(STORE_BUGS_BY_WORKLOAD[name] ?? [])('finds a store with the flaw %s', async (flaw) => {
    const seeds = ['1', '2', '3'].slice(0, propertyTestRuns(3, 3));
    const found: boolean[] = [];
    for (const seed of seeds) {
      // Most kubernetes flaws appear early, and its histories take longer to check.
      const seconds = name !== 'kubernetes' || flaw === 'lease-outlived' ? 20 : 4;
      const options = { seed, workload, flaw, durationNs: seconds * SECOND };
      found.push(
        checkHistoryLinearizability(name, await recordInMemoryHistory(options)).valid === false,
      );
    }
    expect(found).toEqual(seeds.map(() => true));
  });
});
