import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../../checker/index.ts';
import { TimeLatencyHistogram, SCATTER_POINTS_MAX } from './operation-buckets.ts';

/** Counts sequential operations that start 100 ms apart and take 2 ms each. */
function cellsOf(operations: number, loadEndNs?: number): TimeLatencyHistogram {
  const cells = new TimeLatencyHistogram(loadEndNs);
  for (let i = 0; i < operations; i++) {
    const invoke = { index: i, time: i * 1e8, process: 1, f: 'read', value: null } as const;
    const type = i % 10 === 0 ? 'fail' : 'ok';
    const completion: HistoryEvent = { ...invoke, type, time: invoke.time + 2e6 };
    cells.recordOperation({ ...invoke, type: 'invoke' }, completion);
  }
  return cells;
}

const sum = (counts: readonly number[]): number => counts.reduce((a, b) => a + b, 0);

test('the latency chart switches from points to a density without losing operations', () => {
  const few = cellsOf(SCATTER_POINTS_MAX).toChartData();
  expect(few.density).toBeNull();
  expect(few.points?.timeUs).toHaveLength(SCATTER_POINTS_MAX);
  const many = cellsOf(SCATTER_POINTS_MAX + 10).toChartData();
  expect(many.points).toBeNull();
  expect(sum(many.density?.count ?? [])).toBe(SCATTER_POINTS_MAX + 10);
  expect(sum(many.throughput.counts.ok)).toBe((SCATTER_POINTS_MAX + 10) * 0.9);
  expect(sum(many.throughput.counts.fail)).toBe((SCATTER_POINTS_MAX + 10) * 0.1);
});

test('the chart data of a run of many hours stays bounded', () => {
  const { density, throughput } = cellsOf(300_000).toChartData();
  expect(density?.count.length).toBeLessThan(2_000);
  expect(throughput.counts.ok.length).toBeLessThanOrEqual(121);
  // There are ten operations per second, and one of them fails.
  const middle = throughput.counts.ok[60] ?? 0;
  expect(middle / (throughput.widthNs / 1e9)).toBeCloseTo(9, 0);
});

test('the final reads are in the latency chart, but not in the throughput', () => {
  const { points, throughput } = cellsOf(200, 10e9).toChartData();
  const { first, counts, widthNs } = throughput;
  expect(points?.timeUs).toHaveLength(200);
  expect((first + counts.ok.length) * widthNs).toBeLessThanOrEqual(10e9);
  expect(sum(counts.ok) + sum(counts.fail)).toBeGreaterThan(90);
});
