import { expect, test } from 'vitest';
import { findDrift } from './drift.ts';
import { sumCounts } from './operation-counts.ts';

function driftOf(valueAt: (step: number) => number, askedPerSecond: number | null = null) {
  const steps = Array.from({ length: 50 }, (_, i) => ({
    ...sumCounts([]),
    succeeded: askedPerSecond ?? valueAt(i),
    atMs: 100 * i,
    durationMs: 100,
    p50Ns: valueAt(i),
    p99Ns: 0,
    maxNs: 0,
    histogram: '',
  }));
  return findDrift({ series: { startMs: 0, stepMs: 100, steps }, askedPerSecond });
}

test('a rising or falling throughput drifts, and at a fixed rate the latency does', () => {
  expect(driftOf((i) => 100 + i)?.ratio).toBeCloseTo(1.32);
  expect(driftOf((i) => (i < 25 ? 100 : 50))).toEqual({ of: 'throughput', ratio: 0.5 });
  expect(driftOf((i) => 100 + 5 * i, 10)?.of).toBe('median latency');
});

test('a stall, an oscillation and a small change are no drift', () => {
  expect(driftOf((i) => (i > 40 ? 0 : 100))).toBeUndefined();
  expect(driftOf((i) => 100 + 80 * Math.sin(i / 2))).toBeUndefined();
  expect(driftOf((i) => 1000 + i)).toBeUndefined();
});
