import { expect, test } from 'vitest';
import { COMPARED_KNEE_RESOLUTION, KneeSearch } from './knee.ts';
import { makeMeasurement, makeCountsWithErrors } from './testing/figures.ts';

const BOUND = { text: 'p99 < 20ms', quantile: 'p99', limitNs: 20e6, maxErrorRate: 0 } as const;

/** Runs a search against a store that is slow at `breaksAt` operations per second and above. */
function search(breaksAt: number, first = 100) {
  const knee = new KneeSearch(BOUND, first);
  const rates: number[] = [];
  for (let rate = knee.nextRate; rate !== undefined; rate = knee.nextRate) {
    rates.push(rate);
    const latencyNs = rate < breaksAt ? 1e6 : 30e6;
    knee.recordMeasurement(makeMeasurement({ askedPerSecond: rate, perSecond: rate }, latencyNs));
  }
  return { ...knee.result, rates };
}

test('the knee search doubles the rate until the bound is violated, then bisects three times', () => {
  const { rates, keptPerSecond, brokenPerSecond } = search(1000);
  expect(rates.slice(0, 5)).toEqual([100, 200, 400, 800, 1600]);
  expect(rates).toHaveLength(8);
  expect(keptPerSecond).toBeLessThan(1000);
  expect(brokenPerSecond).toBeGreaterThanOrEqual(1000);
  expect((brokenPerSecond ?? 0) / (keptPerSecond ?? 1)).toBeLessThan(1.1);
});

test('the knee search ends if the first rate violates the bound', () => {
  expect(search(50)).toMatchObject({ rates: [100], keptPerSecond: null, brokenPerSecond: 100 });
});

test('the knee search ends even if every rate meets the bound', () => {
  expect(search(Infinity)).toMatchObject({ brokenPerSecond: null });
});

test.each([
  ['errors', { ...makeCountsWithErrors(20), perSecond: 98 }, 1e6, ['errors']],
  [
    'errors that explain the low throughput',
    { ...makeCountsWithErrors(500), perSecond: 50 },
    1e6,
    ['errors'],
  ],
  ['latency', {}, 30e6, ['latency']],
  ['a rate that is not reached', { perSecond: 90 }, 1e6, ['backlog']],
  ['errors and latency', makeCountsWithErrors(1), 30e6, ['errors', 'latency']],
])('the knee search reports why a rate failed: %s', (_, change, latencyNs, brokenBy) => {
  const knee = new KneeSearch(BOUND, 100);
  knee.recordMeasurement(
    makeMeasurement({ askedPerSecond: 100, perSecond: 100, ...change }, latencyNs),
  );
  expect(knee.result).toMatchObject({ brokenPerSecond: 100, brokenBy });
});

test('a latency bound may allow a nonzero error rate', () => {
  const knee = new KneeSearch({ ...BOUND, maxErrorRate: 0.1 }, 100);
  knee.recordMeasurement(
    makeMeasurement({ askedPerSecond: 100, perSecond: 90, ...makeCountsWithErrors(100) }),
  );
  expect(knee.result).toMatchObject({ keptPerSecond: 100, brokenBy: [] });
});

test.for([7, 42, 99, 777, 23_456])(
  'a thorough search finds %i/s within its resolution, despite one pause',
  (capacity) => {
    const knee = new KneeSearch({ ...BOUND, isThorough: true }, 100);
    let pauses = 1;
    for (let rate = knee.nextRate; rate !== undefined; rate = knee.nextRate) {
      const latencyNs = rate > capacity || pauses-- > 0 ? 30e6 : 1e6;
      knee.recordMeasurement(
        makeMeasurement({ askedPerSecond: rate, perSecond: Math.min(rate, capacity) }, latencyNs),
      );
    }
    const found = Number(knee.result.keptPerSecond);
    expect(found).toBeLessThanOrEqual(capacity);
    expect(found * (1 + COMPARED_KNEE_RESOLUTION)).toBeGreaterThan(capacity);
  },
);
