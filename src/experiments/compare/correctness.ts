import { shareAtMost } from '../../analysis/statistics/proportion.ts';
import { type MeasuredRun, runsOfVariant } from './comparison-report.ts';

/** Whether the runs of one variant kept what the store promises. It is counted, and never averaged. */
export interface Correctness {
  readonly runs: number;
  /** Those that nobody could judge are not among them. */
  readonly judged: number;
  readonly violated: number;
  /** Where the evidence of the first violation is; null without one. */
  readonly violation: string | null;
}

export function correctnessOf(runs: readonly MeasuredRun[], variant: number): Correctness {
  const its = runsOfVariant(runs, variant);
  return {
    runs: its.length,
    judged: its.filter(({ kept }) => kept !== null).length,
    violated: its.filter(({ kept }) => kept === false).length,
    violation: its.find(({ kept }) => kept === false)?.directory ?? null,
  };
}

/** `0 of 20 runs violated (at most 14 %, with 95 % confidence)`. */
export function describeCorrectness(correctness: Correctness): string {
  const { runs, judged, violated, violation } = correctness;
  if (judged === 0) return 'no run was judged';
  const counted = `${violated} of ${judged} ${judged === 1 ? 'run' : 'runs'} violated`;
  const percent = Math.ceil(100 * shareAtMost({ count: violated, of: judged }) - 1e-9);
  const bound = violated === 0 ? ` (at most ${percent} %, with 95 % confidence)` : '';
  const rest = runs - judged;
  const unjudged = rest === 0 ? '' : `; ${rest} could not be judged`;
  return `${counted}${bound}${unjudged}${violation === null ? '' : `; the first: ${violation}`}`;
}
