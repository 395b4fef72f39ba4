import { shareAtMost } from '../../analysis/statistics/proportion.ts';
import { type MeasuredRun, runsOfVariant } from './comparison-report.ts';
import { plural } from '../../lib/text.ts';

/** The violation counts of one variant. Violations are counted, never averaged. */
export interface Correctness {
  readonly runs: number;
  /** The number of runs that have a verdict. */
  readonly judged: number;
  readonly violated: number;
  /** The directory of the first run with a violation, or null. */
  readonly violation: string | null;
}

export function countViolations(runs: readonly MeasuredRun[], variant: number): Correctness {
  const variantRuns = runsOfVariant(runs, variant);
  return {
    runs: variantRuns.length,
    judged: variantRuns.filter(({ kept }) => kept !== null).length,
    violated: variantRuns.filter(({ kept }) => kept === false).length,
    violation: variantRuns.find(({ kept }) => kept === false)?.directory ?? null,
  };
}

/** Returns `0 of 20 runs violated (at most 14 %, with 95 % confidence)`. */
export function describeCorrectness(correctness: Correctness): string {
  const { runs, judged, violated, violation } = correctness;
  if (judged === 0) return 'no run has a verdict';
  const counted = `${violated} of ${plural(judged, 'run')} violated`;
  const percent = Math.ceil(100 * shareAtMost({ count: violated, of: judged }) - 1e-9);
  const bound = violated === 0 ? ` (at most ${percent} %, with 95 % confidence)` : '';
  const rest = runs - judged;
  const unjudged = rest === 0 ? '' : `; ${rest} without a verdict`;
  return `${counted}${bound}${unjudged}${violation === null ? '' : `; first violation: ${violation}`}`;
}
