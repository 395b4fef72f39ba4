import { expect, test } from 'vitest';
import {
  aggregateRepetitions,
  isBackgroundLoadLow,
  type MeasurementPerSystem,
  computeMedianAndRange,
} from './figures.ts';
import { evaluateGoals } from './goals.ts';
import type { Measurement } from './load.ts';
import type { Operation } from './system.ts';
import { formatTableRows } from './table.ts';

function measured(requestsPerSecond: number, rest: Partial<Measurement> = {}): Measurement {
  return {
    requestsPerSecond,
    p50Ms: 1,
    p99Ms: 10,
    serverMicroseconds: 40,
    generatorMicroseconds: 10,
    othersCores: 0.1,
    requestsPerSync: 30,
    failures: 0,
    ...rest,
  };
}

function repetition(
  gong: number,
  etcd: number,
  rest: Partial<Measurement> = {},
): MeasurementPerSystem {
  return { gong: measured(gong, rest), etcd: measured(etcd), bare: measured(20_000) };
}

const CELL = { operation: 'write', connections: 64 } as const;

test('the Raft benchmark takes a ratio within each repetition, and then the median of the ratios', () => {
  // A slowdown of the machine changes both rates but not their ratio.
  const figures = aggregateRepetitions(CELL, [
    repetition(4000, 1000),
    repetition(400, 100),
    repetition(3000, 1000),
  ]);
  expect(figures.throughputToEtcd).toEqual({ median: 4, min: 3, max: 4 });
  expect(figures.gong.requestsPerSecond).toBe(3000);
});

test('the Raft benchmark uses disturbed repetitions only if no undisturbed one exists', () => {
  const noisy = repetition(9000, 1000, { othersCores: 0.5 });
  const quiet = repetition(4000, 1000);
  expect([noisy, quiet].map(isBackgroundLoadLow)).toEqual([false, true]);
  expect(aggregateRepetitions(CELL, [noisy, quiet])).toMatchObject({ counted: 1, quiet: 1 });
  expect(aggregateRepetitions(CELL, [noisy, quiet]).throughputToEtcd?.max).toBe(4);
  const only = aggregateRepetitions(CELL, [noisy]);
  expect(only).toMatchObject({ counted: 1, quiet: 0 });
  expect(formatTableRows(only)).toContain('64 *');
  expect(formatTableRows(aggregateRepetitions(CELL, [quiet]))).not.toContain('*');
});

test('the Raft benchmark sums failed requests instead of taking their median', () => {
  const figures = aggregateRepetitions(CELL, [
    repetition(4000, 1000),
    repetition(4000, 1000, { failures: 3 }),
    repetition(4000, 1000),
  ]);
  expect(figures.gong.failures).toBe(3);
});

test('the goals of the Raft benchmark use medians, and writes per fsync at 64 connections are required', () => {
  const of = (rest: Partial<Measurement>): unknown =>
    evaluateGoals(aggregateRepetitions(CELL, [repetition(4000, 1000, rest)])).map(
      ({ isRequired, isMet }) => [isRequired ? 'must' : 'target', isMet],
    );
  expect(of({ p99Ms: 3 })).toEqual([
    ['target', true],
    ['target', true],
    ['must', true],
  ]);
  expect(of({ p99Ms: 4, requestsPerSync: 24.9 })).toEqual([
    ['target', true],
    ['target', false],
    ['must', false],
  ]);
});

test('at 64 connections, linearizable reads must reach three quarters of a bare server', () => {
  const isMet = (operation: Operation, gong: number): boolean | undefined => {
    const figures = aggregateRepetitions({ operation, connections: 64 }, [repetition(gong, 1000)]);
    return evaluateGoals(figures).find(({ text }) => text.includes('ceiling'))?.isMet;
  };
  expect(isMet('write', 9999)).toBeUndefined();
  expect([14_999, 15_000].map((rate) => isMet('linearizable read', rate))).toEqual([false, true]);
});

test('the reference node must not be slower than the nodes of another checkout', () => {
  const against = (other: number): readonly MeasurementPerSystem[] => [
    { ...repetition(4000, 1000), other: measured(other) },
    { ...repetition(400, 1000), other: measured(other / 10) },
  ];
  const goal = (other: number): unknown =>
    evaluateGoals(aggregateRepetitions(CELL, against(other))).at(-1);
  expect(goal(4000)).toMatchObject({ isRequired: true, isMet: true });
  expect(goal(4300)).toMatchObject({
    text: "writes at 64: 0.93 of the other Gong's throughput, at least 0.95",
    isMet: false,
  });
  expect(formatTableRows(aggregateRepetitions(CELL, against(4000)))).toContain('other gong');
});

test('without etcd, the Raft benchmark has no ratios to etcd and still evaluates its other goals', () => {
  const alone = aggregateRepetitions(CELL, [{ ...repetition(4000, 1000), etcd: undefined }]);
  expect(alone.etcd).toBeUndefined();
  expect(alone.throughputToEtcd).toBeUndefined();
  expect(evaluateGoals(alone).every(({ isRequired }) => isRequired)).toBe(true);
  const read = { operation: 'stale read', connections: 64 } as const;
  const [goal] = evaluateGoals(
    aggregateRepetitions(read, [{ ...repetition(15_000, 1), etcd: undefined }]),
  );
  expect(goal).toMatchObject({ isMet: true });
});

test('the median of an even count is the mean of the middle two, and an empty list has no median', () => {
  expect(computeMedianAndRange([1, 4, 2, 3])).toEqual({ median: 2.5, min: 1, max: 4 });
  expect(computeMedianAndRange([])).toBeUndefined();
});
