import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { propertyTestRuns } from '../../../checker/testing/runs.ts';
import { workloads } from '../../../workloads/index.ts';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { SECOND } from '../../lib/duration.ts';
import { summarizeViolations } from './excuses.ts';
import { classifyEvents, type SimulatedStoreBugs, simulateRun } from './testing/simulated-run.ts';

const WORKLOADS = ['rw-register', 'register', 'kv', 'set', 'append', 'watch', 'counter', 'txn'];
const RUNS = { seed: 46, numRuns: propertyTestRuns(4) };

const stores = fc.record({
  seed: fc.nat().map(String),
  staleRate: fc.constantFrom(0.1, 0.3, 0.6),
  timeoutRate: fc.constantFrom(0, 0.03),
  hasWeakReads: fc.boolean(),
});

describe.each(WORKLOADS)('workload %s', (workload) => {
  /**
   * Returns the anomaly kinds of a simulated run, split by whether a stale-read excuse covers them.
   */
  async function classify(
    { seed, hasWeakReads, ...rates }: SimulatedStoreBugs & { seed: string; hasWeakReads: boolean },
    planted: SimulatedStoreBugs = {},
  ): Promise<Record<'excused' | 'unexcused', readonly AnomalyKind[]>> {
    const run = await simulateRun({ seed, workload, flaws: { ...rates, ...planted } });
    const model = workloads.get(workload)?.model ?? '';
    const violations = await classifyEvents(model, run.events, { ...run, hasWeakReads });
    const anomalies = summarizeViolations(violations, {
      verdict: undefined,
      faults: [],
      expectations: null,
      weaknesses: [{ allows: ['stale-read'], note: 'a cache serves reads' }],
    });
    const kinds = (isExcused: boolean): AnomalyKind[] =>
      anomalies.filter((each) => (each.excusedBy !== null) === isExcused).map(({ kind }) => kind);
    return { excused: kinds(true), unexcused: kinds(false) };
  }

  test('a stale-read excuse covers a store whose only flaw is stale reads', async () => {
    await fc.assert(
      fc.asyncProperty(stores, async (store) => {
        const { excused, unexcused } = await classify(store);
        expect(unexcused).toEqual([]);
        expect(excused).not.toEqual([]);
      }),
      RUNS,
    );
  });

  test('lost writes among stale reads are detected and not classified as never-written values', async () => {
    await fc.assert(
      fc.asyncProperty(stores, async (store) => {
        const { unexcused } = await classify(store, {
          drops: { fromNs: SECOND / 2, untilNs: Infinity },
        });
        // A transaction that reads the result of a lost transaction contradicts every write order.
        expect(unexcused).toContain(workload === 'txn' ? 'other' : 'lost-write');
        expect(unexcused).not.toContain('value-never-written');
      }),
      RUNS,
    );
  });

  test('a never-written value among stale reads is the only unexcused anomaly', async () => {
    await fc.assert(
      fc.asyncProperty(stores, fc.integer({ min: 1, max: 100 }), async (store, inventsAt) => {
        const { unexcused } = await classify(store, { inventsAt });
        expect(unexcused).toEqual(['value-never-written']);
      }),
      RUNS,
    );
  });
});
