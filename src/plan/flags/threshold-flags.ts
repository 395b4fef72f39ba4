import {
  parseThreshold,
  type Threshold,
  type ThresholdParseProblem,
} from '../../analysis/thresholds/threshold.ts';
import { usageError } from '../../lib/failure-message.ts';

/**
 * Parses the `--threshold` options, and rejects those that this run could never satisfy.
 *
 * @throws UserError (`usage`): GONG-E171 for bad syntax, GONG-E172 for an unknown operation,
 *   GONG-E173 for a bad limit, GONG-E175 for unmeasurable staleness
 */
export function parseThresholdFlags(
  texts: readonly string[],
  run: {
    readonly functions: readonly string[];
    readonly workload: string;
    /** Why read staleness cannot be measured; undefined if it can. */
    readonly whyNotMeasured?: string | undefined;
    readonly measuresConvergence?: boolean;
    readonly countsMessages?: boolean;
  },
): readonly Threshold[] {
  return texts.map((text) => {
    const parsed = parseThreshold(text, run.functions);
    const fix = `use one of these operations, or a workload other than ${run.workload}`;
    if (!parsed.ok) throw invalidThresholdError(text, parsed.problem, fix);
    const { threshold } = parsed;
    const { metric } = threshold;
    if (metric.type === 'staleness' && run.whyNotMeasured !== undefined) {
      throw usageError({
        code: 'GONG-E175',
        what: `--threshold '${text}' cannot be used with this run`,
        why: `read staleness cannot be measured: ${run.whyNotMeasured}`,
        fix: 'use --workload register, kv or staleness, without --values',
      });
    }
    if (metric.type === 'convergence' && run.measuresConvergence !== true) {
      throw usageError({
        code: 'GONG-E175',
        what: `--threshold '${text}' cannot be used with the workload ${run.workload}`,
        why: 'the convergence time is measured only if reads may lag, and show which updates they miss',
        fix: 'use --workload broadcast, g-set, g-counter or kafka',
      });
    }
    if (metric.type === 'messages' && run.countsMessages !== true) {
      throw usageError({
        code: 'GONG-E175',
        what: `--threshold '${text}' needs --bin`,
        why: 'Gong counts only the messages of Maelstrom nodes, which it routes itself',
        fix: 'remove the threshold',
      });
    }
    return threshold;
  });
}

/** For a run without faults. @throws UserError (`usage`, GONG-E174) */
export function refuseFaultPhases(thresholds: readonly Threshold[]): void {
  for (const { metric, text } of thresholds) {
    const phase = 'phase' in metric ? metric.phase : undefined;
    if (phase === 'fault' || phase === 'recovery') {
      throw usageError({
        code: 'GONG-E174',
        what: `--threshold '${text}' refers to the ${phase} phase, but the run has no faults`,
        why: 'the phase would have no measurements, so the threshold would always fail',
        fix: 'inject faults with --nemesis, or remove the phase from the threshold',
      });
    }
  }
}

export function invalidThresholdError(
  text: string,
  problem: ThresholdParseProblem,
  unknownOperationFix: string,
): Error {
  const { type, position, found, expected } = problem;
  const at =
    found === '' ? `ends at position ${position}` : `has '${found}' at position ${position}`;
  const codes = { grammar: 'GONG-E171', function: 'GONG-E172', value: 'GONG-E173' };
  const fixes = {
    grammar:
      "for example --threshold 'p99(read) < 50ms', 'unavailable < 3s', 'ok > 99%' or 'staleness(max) < 200ms'",
    function: unknownOperationFix,
    value:
      "for example --threshold 'p99(*) < 50ms', 'ok(*) >= 99.9%', 'rate(*) > 500/s' or 'versions(max) < 2'",
  };
  const what = `--threshold '${text}' ${at}`;
  return usageError({ code: codes[type], what, why: `expected ${expected}`, fix: fixes[type] });
}
