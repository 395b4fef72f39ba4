import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { OUTCOMES } from './outcome.ts';
import { type Phase, phaseLengths, RUN_PHASES, PhaseTracker } from './phase.ts';
import { RunStatistics } from './run-statistics.ts';
import {
  arbitraryRuns,
  extractFaultIntervals,
  operationsOf,
  buildRunStatistics,
  RUN_START_NS,
} from './testing/generated-run.ts';

const RECOVERY_NS = 900_000_000;

test('recorded counts, rates and ratios match a direct computation over all operations', () => {
  fc.assert(
    fc.property(arbitraryRuns, (run) => {
      const statistics = buildRunStatistics(run);
      const snapshot = statistics.snapshot(run.endNs);
      const all = operationsOf(run);
      const ok = all.filter((one) => one.outcome === 'ok');
      expect(snapshot.operations.ok).toBe(ok.length);
      expect(snapshot.okPerSecond).toBeCloseTo(ok.length / ((run.endNs - RUN_START_NS) / 1e9), 6);
      expect(snapshot.okRatio).toBe(all.length === 0 ? null : ok.length / all.length);
      expect(snapshot.rows.map(({ latency }) => latency.count)).toEqual(
        ['cas', 'read', 'write'].flatMap((f) =>
          OUTCOMES.map((outcome) => statistics.count(f, outcome)).filter((count) => count > 0),
        ),
      );
      for (const { f, outcome, latency } of snapshot.rows) {
        const same = all.filter((one) => one.f === f && one.outcome === outcome);
        expect(latency.count).toBe(same.length);
      }
      for (const { f, operations, okRatio } of snapshot.functions) {
        const same = all.filter((one) => one.f === f);
        expect(operations.ok + operations.fail + operations.info).toBe(same.length);
        expect(okRatio).toBe(operations.ok / same.length);
      }
    }),
    { numRuns: 25 },
  );
});

test('an operation is attributed to the most severe phase that it overlaps', () => {
  fc.assert(
    fc.property(arbitraryRuns, (run) => {
      const statistics = buildRunStatistics(run, { recoveryNs: RECOVERY_NS });
      const faults = extractFaultIntervals(run);
      const phaseOf = (intendedNs: number, completedNs: number): Phase => {
        const isTouched = (beganNs: number, endNs: number): boolean =>
          beganNs < completedNs && intendedNs < endNs;
        if (faults.some((one) => isTouched(one.beganNs, one.healedNs ?? Infinity))) return 'fault';
        const isRecovering = faults.some(({ healedNs }) =>
          healedNs === null ? false : isTouched(healedNs, healedNs + RECOVERY_NS),
        );
        return isRecovering ? 'recovery' : 'steady';
      };
      const { phases } = statistics.snapshot(run.endNs);
      let rows = 0;
      for (const f of ['cas', 'read', 'write']) {
        for (const outcome of OUTCOMES) {
          const same = operationsOf(run).filter((one) => one.f === f && one.outcome === outcome);
          for (const phase of RUN_PHASES) {
            const expected = same.filter(
              (one) => phaseOf(one.intendedNs, one.completedNs) === phase,
            ).length;
            expect(statistics.count(f, outcome, phase)).toBe(expected);
            if (expected > 0) rows++;
          }
        }
      }
      expect(phases.length).toBe(rows);
    }),
    { numRuns: 25 },
  );
});

test('the per-phase latency rows of a function and outcome add up to its total row', () => {
  fc.assert(
    fc.property(arbitraryRuns, (run) => {
      const { rows, phases } = buildRunStatistics(run).snapshot(run.endNs);
      for (const { f, outcome, latency } of rows) {
        const parts = phases.filter((row) => row.f === f && row.outcome === outcome);
        expect(parts.reduce((sum, row) => sum + row.latency.count, 0)).toBe(latency.count);
        expect(Math.max(...parts.map((row) => row.latency.maxNs))).toBe(latency.maxNs);
      }
    }),
    { numRuns: 25 },
  );
});

test("the throughput of a phase is computed from that phase's duration only", () => {
  const phases = new PhaseTracker(1e9);
  const statistics = new RunStatistics({ startNs: 0, phases });
  const ok = (completedNs: number): void => {
    const intendedNs = completedNs - 1_000;
    statistics.record({ f: 'read', outcome: 'ok', isMutation: false, intendedNs, completedNs });
  };
  for (const at of [1, 2, 3, 4]) ok(at * 1e9);
  phases.recordFaultStart(0, 'kill:one', 4e9 + 1);
  ok(5e9);
  phases.recordFaultHeal(0, 6e9 + 1);
  ok(6.5e9);
  const { rows, phases: byPhase, phaseNs } = statistics.snapshot(10e9);
  expect(statistics.computePhaseDurations(10e9)).toEqual(phaseNs);
  expect(phaseNs).toEqual({ steady: 7e9, fault: 2e9, recovery: 1e9 });
  expect(rows.map(({ perSecond }) => perSecond)).toEqual([0.6]);
  expect(byPhase.map(({ phase, perSecond }) => [phase, perSecond])).toEqual([
    ['steady', 4 / 7],
    ['fault', 0.5],
    ['recovery', 1],
  ]);
});

test("the phase lengths partition the run's duration", () => {
  fc.assert(
    fc.property(arbitraryRuns, fc.integer({ min: 0, max: 3_000_000_000 }), (run, recoveryNs) => {
      const faults = extractFaultIntervals(run);
      const { endNs } = run;
      const edges = faults.flatMap(({ beganNs, healedNs }) =>
        healedNs === null ? [beganNs] : [beganNs, healedNs, healedNs + recoveryNs],
      );
      const points = [RUN_START_NS, ...edges.filter((edge) => edge < endNs), endNs].toSorted(
        (a, b) => a - b,
      );
      const expected: Record<Phase, number> = { steady: 0, fault: 0, recovery: 0 };
      for (const [i, fromNs] of points.entries()) {
        const toNs = points[i + 1] ?? fromNs;
        const middle = (fromNs + toNs) / 2;
        const isIn = (beganNs: number, healedNs: number): boolean =>
          beganNs <= middle && middle < healedNs;
        const isFault = faults.some((one) => isIn(one.beganNs, one.healedNs ?? Infinity));
        const isRecovery = faults.some(
          ({ healedNs }) => healedNs !== null && isIn(healedNs, healedNs + recoveryNs),
        );
        expected[isFault ? 'fault' : isRecovery ? 'recovery' : 'steady'] += toNs - fromNs;
      }
      expect(phaseLengths(faults, { startNs: RUN_START_NS, endNs, recoveryNs })).toEqual(expected);
    }),
    { numRuns: 25 },
  );
});

test('with overlapping faults, the fault phase lasts until the last fault heals', () => {
  const phases = new PhaseTracker(10);
  phases.recordFaultStart(0, 'kill:one', 100);
  phases.recordFaultStart(1, 'pause:one', 150);
  phases.recordFaultHeal(0, 200);
  expect(phases.classifyOperationPhase(205)).toBe('fault');
  phases.recordFaultHeal(1, 300);
  phases.recordFaultHeal(1, 400);
  expect([299, 300, 309, 310].map((ns) => phases.classifyOperationPhase(ns))).toEqual([
    'fault',
    'recovery',
    'recovery',
    'steady',
  ]);
  const bounds = { startNs: 0, endNs: 1_000, recoveryNs: 10 };
  expect(phaseLengths(phases.intervals, bounds)).toEqual({
    steady: 790,
    fault: 200,
    recovery: 10,
  });
});

test('a run without completed operations has no latency rows, no success ratio and zero unavailable time', () => {
  const snapshot = new RunStatistics({ startNs: 5 }).snapshot(5);
  expect(snapshot).toMatchObject({
    okPerSecond: 0,
    okRatio: null,
    rows: [],
    phases: [],
    functions: [],
    unavailability: { durationNs: 0 },
    mutationUnavailability: null,
  });
  expect(JSON.parse(JSON.stringify(snapshot))).toEqual(snapshot);
});
