import { parseThreshold, type Threshold, type ThresholdProblem } from '../../harness/threshold.ts';
import { assertNever } from '../../lib/assert.ts';
import { usageError } from '../../lib/failure-message.ts';

/**
 * Reads every `--threshold`.
 *
 * @param run - what it will do: a threshold on what cannot occur in it would be broken by every run
 * @throws UserError (`usage`): GONG-E171 not a threshold, GONG-E172 an unknown operation, GONG-E173 a
 *   value that does not go with the metric, GONG-E174 a phase that the run will not have, GONG-E175
 *   staleness that cannot be measured
 */
export function thresholdFlags(
  texts: readonly string[],
  run: {
    readonly functions: readonly string[];
    readonly workload: string;
    readonly hasFaults: boolean;
    /** Why nobody could tell how stale its reads are; undefined where one can. */
    readonly whyNotMeasured?: string | undefined;
  },
): readonly Threshold[] {
  return texts.map((text) => {
    const parsed = parseThreshold(text, run.functions);
    if (!parsed.ok) throw notUnderstood(text, parsed.problem, run.workload);
    const { threshold } = parsed;
    const { metric } = threshold;
    if (metric.type === 'staleness' && run.whyNotMeasured !== undefined) {
      throw usageError({
        code: 'GONG-E175',
        what: `--threshold '${text}' does not go with this run`,
        why: `how stale its reads are cannot be measured: ${run.whyNotMeasured}`,
        fix: 'use --workload register, kv or staleness, without --values',
      });
    }
    const phase = 'phase' in metric ? metric.phase : undefined;
    if (!run.hasFaults && (phase === 'fault' || phase === 'recovery')) {
      throw usageError({
        code: 'GONG-E174',
        what: `--threshold '${text}' asks about the phase ${phase} of a run without faults`,
        why: 'nothing would be measured there, and every such run would break it',
        fix: 'pass --nemesis with the faults to inject, or leave the phase out',
      });
    }
    return threshold;
  });
}

function notUnderstood(text: string, problem: ThresholdProblem, workload: string): Error {
  const { type, position, found, expected } = problem;
  const at =
    found === '' ? `ends at position ${position}` : `has '${found}' at position ${position}`;
  return usageError({
    code: CODES[type],
    what: `--threshold '${text}' ${at}`,
    why: `expected there: ${expected}`,
    fix: fixOf(type, workload),
  });
}

const CODES: Readonly<Record<ThresholdProblem['type'], string>> = {
  grammar: 'GONG-E171',
  function: 'GONG-E172',
  value: 'GONG-E173',
};

function fixOf(type: ThresholdProblem['type'], workload: string): string {
  switch (type) {
    case 'grammar':
      return `for example --threshold 'p99(read) < 50ms', 'unavailable < 3s', 'ok > 99%' or 'staleness(max) < 200ms'`;
    case 'function':
      return `name one of them, or another --workload than ${workload}`;
    case 'value':
      return `for example --threshold 'p99(*) < 50ms', 'ok(*) >= 99.9%', 'rate(*) > 500/s' or 'versions(max) < 2'`;
    default:
      return assertNever(type);
  }
}
