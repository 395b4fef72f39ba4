import { expect, test } from 'vitest';
import { findKneeMeasurement } from '../../../analysis/statistics/bench-summary.ts';
import type { LoadMeasurement } from '../../../analysis/statistics/load-measurement.ts';
import { LoadSeriesRecorder } from '../../../analysis/statistics/load-series.ts';
import { describeBenchHeadline } from '../../../report/bench.ts';
import { COMPARED_KNEE_RESOLUTION, findKnee, KneeSearch } from './knee.ts';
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

interface QueueingStore {
  readonly latencyMs: number;
  readonly capacity: number;
  /** The operations of further connections fail. */
  readonly acceptedConnections?: number;
  readonly generatorCapacity?: number;
}

/** Measures one second of an open loop. Its backlog grows evenly if the rate is too high. */
function measureQueue(store: QueueingStore, rate: number, connections: number): LoadMeasurement {
  const {
    latencyMs,
    capacity,
    acceptedConnections = Infinity,
    generatorCapacity = Infinity,
  } = store;
  const perSecond = Math.min(rate, capacity, generatorCapacity, (1000 * connections) / latencyMs);
  const latencyNsAt = (ms: number): number => 1e6 * (latencyMs + ms * (1 - perSecond / rate));
  const series = new LoadSeriesRecorder(100, 1e10);
  for (let ms = 50; ms < 1000; ms += 100) {
    series.advanceTo(ms, 1000);
    series.recordSuccess(latencyNsAt(ms));
  }
  const change = {
    connections,
    askedPerSecond: rate,
    perSecond,
    series: series.finish(0, 1000),
    limit: { type: perSecond === generatorCapacity ? 'generator' : 'waiting' },
    ...(connections > acceptedConnections && makeCountsWithErrors(300)),
  } as const;
  return makeMeasurement(change, latencyNsAt(1000));
}

async function searchQueue(store: QueueingStore, connectionsMax: number | undefined) {
  const figures: LoadMeasurement[] = [];
  const found = await findKnee({
    bound: { ...BOUND, limitNs: 400e6, isThorough: true, connectionsMax },
    firstPerSecond: 100,
    connections: 64,
    async measure(rate, connections) {
      figures.push(measureQueue(store, rate, connections));
      return figures.at(-1);
    },
  });
  return { figures, knees: found === undefined ? [] : [{ ...found, operation: 'write' }] };
}

const BATCHED = { latencyMs: 150, capacity: 3000 };

test.for([
  [
    'a quick store needs no more connections',
    { latencyMs: 5, capacity: 1000 },
    1024,
    1000,
    64,
    null,
  ],
  ['a slow store gets the connections that help', BATCHED, 1024, 3000, 512, null],
  ['a fixed number of connections is a limit', BATCHED, undefined, 427, 64, 'connections'],
  ['the largest number of connections is a limit', BATCHED, 256, 1707, 256, 'connections'],
  [
    'refused connections are given up',
    { ...BATCHED, acceptedConnections: 200 },
    1024,
    853,
    128,
    'connections',
  ],
  [
    'a saturated generator is a limit',
    { latencyMs: 1, capacity: 9000, generatorCapacity: 2000 },
    1024,
    2000,
    64,
    'generator',
  ],
] as const)('%s', async ([, store, connectionsMax, rate, finalConnections, limitedBy]) => {
  const results = await searchQueue(store, connectionsMax);
  const { figures, knees } = results;
  expect(knees).toMatchObject([
    { connections: 64, finalConnections, limitedBy, coveredSeconds: figures.length },
  ]);
  const [kept] = knees.map((knee) => findKneeMeasurement(figures, knee, knee.keptPerSecond));
  // A rate that is 3 % too high meets the bound, but builds up a backlog.
  expect(kept?.askedPerSecond).toBeLessThan(1.015 * rate);
  expect(kept?.askedPerSecond).toBeGreaterThan(0.96 * rate);
  expect(describeBenchHeadline(results, undefined).includes('a lower bound')).toBe(
    limitedBy !== null,
  );
});

test('a small shortfall without a rising latency is no backlog', () => {
  const knee = new KneeSearch(BOUND, 100);
  knee.recordMeasurement({
    ...measureQueue({ latencyMs: 5, capacity: 900 }, 100, 64),
    perSecond: 97,
  });
  expect(knee.result.keptPerSecond).toBe(100);
});
