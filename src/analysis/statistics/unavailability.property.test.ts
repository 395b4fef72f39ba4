import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { FaultInterval } from './phase.ts';
import { type OperationMeasurement, RunStatistics } from './run-statistics.ts';
import { mergeIntervals, makeInterval, type TimeInterval } from './time-interval.ts';
import { arbitraryRuns, operationsOf, RUN_START_NS } from './testing/generated-run.ts';
import { UnavailabilityTracker } from './unavailability.ts';

const MS = 1_000_000;
const SECOND = 1_000 * MS;

/** A direct implementation of the definition of unavailability, used as the oracle. */
function computeByDefinition(all: readonly OperationMeasurement[], endNs: number): TimeInterval[] {
  const okTimes = all.filter(({ outcome }) => outcome === 'ok').map((one) => one.completedNs);
  const edges = [RUN_START_NS, ...okTimes, endNs];
  return edges.slice(1).flatMap((gapEndNs, i) => {
    const gapStartNs = edges[i] ?? RUN_START_NS;
    const inside = all
      .filter((one) => one.intendedNs < gapEndNs && one.completedNs > gapStartNs)
      .map((one) => ({
        outcome: one.outcome,
        fromNs: Math.max(one.intendedNs, gapStartNs),
        toNs: Math.min(one.completedNs, gapEndNs),
      }));
    const failed = inside.filter(({ outcome }) => outcome !== 'ok');
    const hull =
      failed.length === 0
        ? []
        : [
            makeInterval(
              Math.min(...failed.map(({ fromNs }) => fromNs)),
              Math.max(...failed.map(({ toNs }) => toNs)),
            ),
          ];
    const waited = inside.filter(({ outcome }) => outcome === 'ok');
    const apart = mergeIntervals([
      ...hull,
      ...waited.map(({ fromNs, toNs }) => makeInterval(fromNs, toNs)),
    ]).filter(({ durationNs }) => durationNs > 0);
    const [first, second] = apart;
    if (first === undefined || second === undefined) return apart;
    const pauseNs = second.startNs - first.endNs;
    return pauseNs < Math.min(first.durationNs, second.durationNs)
      ? [makeInterval(first.startNs, second.endNs)]
      : apart;
  });
}

test('unavailability windows match the definition for any list of operations', () => {
  fc.assert(
    fc.property(arbitraryRuns, (run) => {
      const { endNs } = run;
      const operations = operationsOf(run);
      for (const some of [operations, operations.filter(({ isMutation }) => isMutation)]) {
        const watching = new UnavailabilityTracker(RUN_START_NS);
        for (const { outcome, intendedNs, completedNs } of some) {
          watching.record(outcome === 'ok', intendedNs, completedNs);
        }
        const seen = watching.snapshot(endNs, []);
        const expected = computeByDefinition(some, endNs);
        const windows = expected.filter(({ durationNs }) => durationNs >= 500 * MS);
        const order = (a: TimeInterval, b: TimeInterval): number =>
          b.durationNs - a.durationNs || a.startNs - b.startNs;
        expect(seen.longest.durationNs).toBe(
          Math.max(0, ...expected.map(({ durationNs }) => durationNs)),
        );
        expect(seen.count).toBe(windows.length);
        expect(seen.totalNs).toBe(windows.reduce((sum, one) => sum + one.durationNs, 0));
        expect(seen.windows.map(({ fault: _fault, ...one }) => one)).toEqual(
          windows.toSorted(order),
        );
      }
    }),
    { numRuns: 300 },
  );
});

/** Records operations given as `[outcome, intended, completed]`, in milliseconds. */
function watch(...operations: readonly (readonly ['ok' | 'fail', number, number])[]) {
  const watching = new UnavailabilityTracker(0);
  for (const [outcome, from, to] of operations)
    watching.record(outcome === 'ok', from * MS, to * MS);
  return (endMs: number, faults: readonly FaultInterval[] = []) => {
    const { longest, windows, count } = watching.snapshot(endMs * MS, faults);
    return {
      longestMs: longest.durationNs / MS,
      count,
      windows: windows.map(({ startNs, endNs, fault }) => [startNs / MS, endNs / MS, fault?.when]),
    };
  };
}

test('idle time between successful operations is not unavailability', () => {
  const seen = watch(['ok', 0, 5], ['ok', 1_000, 1_005], ['ok', 2_000, 2_007])(60_000);
  expect(seen).toEqual({ longestMs: 7, count: 0, windows: [] });
});

test('a single failure is not unavailability, but ten consecutive failures over nine seconds are', () => {
  const refused = Array.from({ length: 10 }, (_, i) => {
    const atMs = (i + 1) * 1_000;
    return ['fail', atMs, atMs + 2] as const;
  });
  expect(watch(['ok', 0, 5], ...refused.slice(0, 1), ['ok', 2_000, 2_005])(2_005).count).toBe(0);
  expect(watch(['ok', 0, 5], ...refused, ['ok', 11_000, 11_005])(11_005).windows).toEqual([
    [1_000, 10_002, undefined],
  ]);
});

test('a timeout and the slow retry right after it form one unavailability window', () => {
  const seen = watch(['ok', 0, 5], ['fail', 6, 1_506], ['ok', 1_507, 2_900])(2_900);
  expect(seen).toEqual({ longestMs: 2_894, count: 1, windows: [[6, 2_900, undefined]] });
  // The intervals stay separate if the pause is at least as long as the wait after it.
  const separate = watch(['ok', 0, 5], ['fail', 6, 1_506], ['ok', 2_000, 2_400])(2_400);
  expect(separate.windows).toEqual([[6, 1_506, undefined]]);
});

test('an operation that waited through a gap reveals it even if a later operation completed first', () => {
  expect(watch(['ok', 0, 5], ['ok', 2_999, 3_000], ['ok', 10, 3_001])(3_001).windows).toEqual([
    [10, 3_000, undefined],
  ]);
});

test('a store that never recovers is unavailable until the clients stop trying', () => {
  const seen = watch(['ok', 0, 5], ['fail', 6, 1_506], ['fail', 1_506, 3_006])(3_100);
  expect(seen.windows).toEqual([[6, 3_006, undefined]]);
});

test('an unavailability window is attributed to the active fault or to a recently healed one', () => {
  const fault = (fault: number, from: number, to: number | null): FaultInterval => ({
    fault,
    name: 'kill:leader',
    beganNs: from * MS,
    healedNs: to === null ? null : to * MS,
  });
  const seen = watch(['ok', 0, 5], ['ok', 5, 2_000]);
  const when = (...faults: FaultInterval[]) => seen(2_000, faults).windows[0]?.[2];
  expect(when()).toBeUndefined();
  expect(when(fault(0, 1, 3))).toBe('after');
  expect(when(fault(0, 1, 3), fault(1, 1_500, null))).toBe('during');
  expect(when(fault(0, 2_000, null))).toBeUndefined();
  const late = new UnavailabilityTracker(0);
  late.record(true, 20 * SECOND, 21 * SECOND);
  expect(late.snapshot(21 * SECOND, [fault(0, 0, 9_999)]).windows[0]?.fault).toBeNull();
  expect(late.snapshot(21 * SECOND, [fault(3, 0, 10_000)]).windows[0]?.fault).toEqual({
    fault: 3,
    name: 'kill:leader',
    when: 'after',
  });
});

test('all unavailability windows are counted, but only the longest hundred are listed', () => {
  const watching = new UnavailabilityTracker(0);
  let now = 0;
  let totalNs = 0;
  for (let i = 0; i < 1_000; i++) {
    const ns = 600 * MS + ((i * 7_919) % 1_000) * MS;
    watching.record(true, now, now + ns);
    now += ns;
    totalNs += ns;
  }
  const seen = watching.snapshot(now, []);
  expect([seen.count, seen.totalNs, seen.windows.length]).toEqual([1_000, totalNs, 100]);
  expect(seen.windows.map(({ durationNs }) => durationNs / MS)).toEqual(
    Array.from({ length: 100 }, (_, i) => 1_599 - i),
  );
});

test('unavailability is tracked separately for mutations and for each function', () => {
  const statistics = new RunStatistics({ startNs: 0 });
  const ok = (f: string, from: number, to: number): void => {
    const times = { intendedNs: from * MS, completedNs: to * MS };
    statistics.record({ f, outcome: 'ok', isMutation: f !== 'read', ...times });
  };
  ok('read', 0, 5);
  ok('read', 5, 800);
  ok('cas', 5, 900);
  ok('write', 5, 1_900);
  const { functions, unavailability, mutationUnavailability } = statistics.snapshot(2_000 * MS);
  expect(functions.map((one) => [one.f, one.unavailability.longest.durationNs / MS])).toEqual([
    ['cas', 895],
    ['read', 795],
    ['write', 1_895],
  ]);
  expect(unavailability.durationNs / MS).toBe(1_000);
  expect(mutationUnavailability?.durationNs).toBe(1_000 * MS);
});
