import * as fc from 'fast-check';
import { OUTCOMES } from '../outcome.ts';
import { type FaultInterval, PhaseTracker } from '../phase.ts';
import { type OperationMeasurement, RunStatistics } from '../run-statistics.ts';
import type { SeriesResolutionLimits } from '../series.ts';

export const RUN_START_NS = 1_000_000_000;

export type GeneratedEvent =
  | { readonly type: 'operation'; readonly measurement: OperationMeasurement }
  | { readonly type: 'began' | 'healed'; readonly fault: number; readonly timeNs: number };

export interface GeneratedRun {
  readonly events: readonly GeneratedEvent[];
  readonly endNs: number;
}

const MILLISECOND = 1_000_000;

const operation = fc.record({
  type: fc.constant('operation' as const),
  f: fc.constantFrom('read', 'write', 'cas'),
  outcome: fc.constantFrom(...OUTCOMES, 'ok' as const),
  latencyMs: fc.integer({ min: 0, max: 3_000 }),
  stepMs: fc.integer({ min: 0, max: 700 }),
});
const toggle = fc.record({
  type: fc.constant('toggle' as const),
  stepMs: fc.integer({ min: 1, max: 1_500 }),
});

/** Generates runs with operations of three functions, interleaved with non-overlapping faults. */
export const arbitraryRuns: fc.Arbitrary<GeneratedRun> = fc
  .array(fc.oneof({ weight: 6, arbitrary: operation }, { weight: 1, arbitrary: toggle }), {
    maxLength: 50,
    size: 'max',
  })
  .map((steps) => {
    let now = RUN_START_NS;
    let toggles = 0;
    const events = steps.map((step): GeneratedEvent => {
      // No two events share a timestamp, because their order would be ambiguous.
      now += step.stepMs * MILLISECOND + 1;
      if (step.type === 'toggle') {
        const type = toggles % 2 === 0 ? 'began' : 'healed';
        return { type, fault: Math.floor(toggles++ / 2), timeNs: now };
      }
      const { f, outcome, latencyMs } = step;
      const intendedNs = Math.max(RUN_START_NS, now - latencyMs * MILLISECOND);
      const isMutation = f !== 'read';
      return {
        type: 'operation',
        measurement: { f, outcome, isMutation, intendedNs, completedNs: now },
      };
    });
    return { events, endNs: now + 300 * MILLISECOND };
  });

export function operationsOf({ events }: GeneratedRun): OperationMeasurement[] {
  return events.flatMap((one) => (one.type === 'operation' ? [one.measurement] : []));
}

export function extractFaultIntervals({ events }: GeneratedRun): FaultInterval[] {
  return events.flatMap((one) => {
    if (one.type !== 'began') return [];
    const { fault, timeNs: beganNs } = one;
    const healed = events.find((other) => other.type === 'healed' && other.fault === fault);
    const healedNs = healed?.type === 'healed' ? healed.timeNs : null;
    return [{ fault, name: formatFaultName(fault), beganNs, healedNs }];
  });
}

function formatFaultName(fault: number): string {
  return `kill:${fault}`;
}

/** Feeds a generated run into a new `RunStatistics`. */
export function buildRunStatistics(
  { events }: GeneratedRun,
  options: { readonly recoveryNs?: number; readonly seriesBounds?: SeriesResolutionLimits } = {},
): RunStatistics {
  const { recoveryNs, ...bounds } = options;
  const phases = new PhaseTracker(recoveryNs);
  const statistics = new RunStatistics({ startNs: RUN_START_NS, phases, ...bounds });
  for (const event of events) {
    if (event.type === 'operation') {
      statistics.record(event.measurement);
    } else if (event.type === 'began') {
      phases.recordFaultStart(event.fault, formatFaultName(event.fault), event.timeNs);
    } else phases.recordFaultHeal(event.fault, event.timeNs);
  }
  return statistics;
}
