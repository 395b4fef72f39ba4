import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  decodeCounts,
  encodeCounts,
  CoarseLatencyHistogram,
  mergeCounts,
  quantileNs,
} from './interval-histogram.ts';
import { OperationSeriesRecorder, chooseIntervalNs, DEFAULT_SERIES_RESOLUTION } from './series.ts';
import {
  arbitraryRuns,
  operationsOf,
  buildRunStatistics,
  RUN_START_NS,
} from './testing/generated-run.ts';

const latencies = fc.array(
  fc.oneof(fc.integer({ min: 0, max: 2_000_000 }), fc.integer({ min: 0, max: 4e12 })),
  { minLength: 1, maxLength: 200 },
);

function recordLatencies(values: readonly number[]) {
  const cells = new CoarseLatencyHistogram();
  for (const value of values) cells.record(value);
  return cells;
}

test('interval quantiles match the exact values to two digits and never exceed the maximum', () => {
  fc.assert(
    fc.property(latencies, fc.constantFrom(0.5, 0.99, 1), (values, fraction) => {
      const sorted = values.toSorted((a, b) => a - b);
      const expected = sorted[Math.max(0, Math.ceil(fraction * sorted.length) - 1)] ?? 0;
      const maxNs = sorted.at(-1) ?? 0;
      const actual = quantileNs(recordLatencies(values).toSparseCounts(), fraction, maxNs);
      expect(actual).toBeLessThanOrEqual(maxNs);
      expect(Math.abs(actual - expected)).toBeLessThanOrEqual(expected * 0.008 + 1_000);
    }),
  );
});

test('merging sparse counts equals recording all values, and encoding them round-trips', () => {
  fc.assert(
    fc.property(latencies, latencies, (a, b) => {
      const [left, right] = [
        recordLatencies(a).toSparseCounts(),
        recordLatencies(b).toSparseCounts(),
      ];
      const whole = recordLatencies([...a, ...b]).toSparseCounts();
      expect(mergeCounts(left, right)).toEqual(whole);
      expect(mergeCounts(right, left)).toEqual(whole);
      expect(decodeCounts(encodeCounts(whole))).toEqual(whole);
    }),
  );
});

test('a reset interval histogram is empty and reusable', () => {
  const cells = recordLatencies([1e6, 5e9]);
  cells.reset();
  expect(cells.toSparseCounts()).toHaveLength(0);
  cells.record(2e6);
  expect(cells.toSparseCounts()).toEqual(recordLatencies([2e6]).toSparseCounts());
});

test.each([3, 4, 9, 3_600])(
  'a series limited to %d intervals doubles their length only as needed and keeps exact counts',
  (intervalsMax) => {
    fc.assert(
      fc.property(arbitraryRuns, (run) => {
        const seriesBounds = { intervalNs: 1_000_000_000, intervalsMax };
        const { series } = buildRunStatistics(run, { seriesBounds }).snapshot(run.endNs);
        const { intervalNs, points } = series;
        const starts = [...new Set(points.map(({ startNs }) => startNs))];
        expect(starts.length).toBeLessThanOrEqual(intervalsMax);
        const doublings = Math.log2(intervalNs / 1e9);
        expect(Number.isInteger(doublings)).toBe(true);
        const spanned = (ns: number): number =>
          Math.floor(run.endNs / ns) - Math.floor(RUN_START_NS / ns) + 1;
        expect(intervalNs === 1e9 || spanned(intervalNs / 2) > intervalsMax).toBe(true);
        const all = operationsOf(run);
        const functions = new Set(all.map(({ f }) => f));
        expect(points.length).toBe(functions.size * (all.length === 0 ? 0 : spanned(intervalNs)));
        for (const point of points) {
          const inside = all.filter(
            ({ f, completedNs }) =>
              f === point.f && Math.floor(completedNs / intervalNs) * intervalNs === point.startNs,
          );
          const ok = inside.filter(({ outcome }) => outcome === 'ok');
          const of = (outcome: string): number =>
            inside.filter((one) => one.outcome === outcome).length;
          expect([point.ok, point.fail, point.info]).toEqual([of('ok'), of('fail'), of('info')]);
          const latencies = ok.map((one) => one.completedNs - one.intendedNs);
          expect(point.maxNs).toBe(Math.max(0, ...latencies));
          expect(decodeCounts(point.histogram)).toEqual(
            recordLatencies(latencies).toSparseCounts(),
          );
        }
      }),
      { numRuns: 15 },
    );
  },
);

test('the series of a month-long run fits in 3,600 intervals without losing operations', () => {
  const series = new OperationSeriesRecorder();
  const endNs = 30 * 24 * 3_600e9;
  const operations = 50_000;
  for (let i = 1; i <= operations; i++) series.record('ok', (endNs / operations) * i, i * 1_000);
  const intervalNs = chooseIntervalNs({ startNs: 0, endNs });
  const cells = series.resampleBuckets(intervalNs);
  expect(cells.length).toBeLessThanOrEqual(DEFAULT_SERIES_RESOLUTION.intervalsMax);
  expect(cells.reduce((sum, cell) => sum + cell.ok, 0)).toBe(operations);
});
