import { LatencyHistogram } from './latency.ts';
import { OUTCOMES, type Outcome, type OutcomeCounts, sumOutcomeCounts } from './outcome.ts';
import { type Phase, type PhaseLengths, RUN_PHASES } from './phase.ts';
import type { FunctionSummary, LatencyRow, PhaseRow } from './snapshot.ts';
import type { UnavailabilitySnapshot } from './unavailability.ts';

/** Looks up one function's histogram by outcome and phase; undefined if nothing was recorded. */
export type FunctionHistograms = (outcome: Outcome, phase: Phase) => LatencyHistogram | undefined;

/** The durations that rates are computed from. */
export interface RunDurations {
  readonly startNs: number;
  readonly endNs: number;
  readonly phaseNs: PhaseLengths;
}

export function ratePerSecond(count: number, ns: number): number {
  return ns > 0 ? count / (ns / 1e9) : 0;
}

export function okRatio(counts: OutcomeCounts): number | null {
  const total = sumOutcomeCounts(counts);
  return total === 0 ? null : counts.ok / total;
}

/** Builds one latency row per outcome and one per outcome and phase, skipping empty ones. */
export function buildLatencyRows(
  f: string,
  histograms: FunctionHistograms,
  { startNs, endNs, phaseNs }: RunDurations,
): { readonly rows: LatencyRow[]; readonly phases: PhaseRow[] } {
  const rows: LatencyRow[] = [];
  const phases: PhaseRow[] = [];
  for (const outcome of OUTCOMES) {
    const all = new LatencyHistogram();
    for (const phase of RUN_PHASES) {
      const histogram = histograms(outcome, phase);
      if (histogram === undefined || histogram.count === 0) continue;
      all.merge(histogram);
      phases.push({ phase, ...makeLatencyRow(f, outcome, histogram, phaseNs[phase]) });
    }
    if (all.count > 0) rows.push(makeLatencyRow(f, outcome, all, endNs - startNs));
  }
  return { rows, phases };
}

function makeLatencyRow(
  f: string,
  outcome: Outcome,
  histogram: LatencyHistogram,
  ns: number,
): LatencyRow {
  return {
    f,
    outcome,
    perSecond: ratePerSecond(histogram.count, ns),
    latency: histogram.summary(),
    histogram: histogram.encode(),
  };
}

export function functionSummary(
  f: string,
  operations: OutcomeCounts,
  unavailability: UnavailabilitySnapshot,
  { startNs, endNs }: RunDurations,
): FunctionSummary {
  const okPerSecond = ratePerSecond(operations.ok, endNs - startNs);
  return { f, operations, okPerSecond, okRatio: okRatio(operations), unavailability };
}
