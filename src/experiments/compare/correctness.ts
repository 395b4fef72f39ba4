import { upperConfidenceBound } from '../../analysis/statistics/proportion.ts';
import { type MeasuredRun, runsOfVariant } from './comparison-report.ts';
import { formatPercent, plural } from '../../lib/text.ts';
import { sumOperations, failsMoreOften, formatErrorRate } from './error-rate.ts';

const DISQUALIFYING_REASON_BY_EXIT: ReadonlyMap<number, string> = new Map([
  [6, 'a node crashed'],
  [5, 'a run was inconclusive'],
  [2, 'the checker reached no verdict for a run'],
  [3, 'a run failed a threshold'],
]);

/** The violation counts of one variant. Violations are counted, never averaged. */
export interface ViolationCounts {
  readonly runs: number;
  readonly judged: number;
  readonly violated: number;
  /** The directory of the first run with a violation, or null. */
  readonly violation: string | null;
}

export function countViolations(runs: readonly MeasuredRun[], variant: number): ViolationCounts {
  const variantRuns = runsOfVariant(runs, variant);
  return {
    runs: variantRuns.length,
    judged: variantRuns.filter(({ kept }) => kept !== null).length,
    violated: variantRuns.filter(({ kept }) => kept === false).length,
    violation: variantRuns.find(({ kept }) => kept === false)?.directory ?? null,
  };
}

/** Returns `0 of 20 runs violated (at most 14 %, with 95 % confidence)`. */
export function describeViolationCounts(correctness: ViolationCounts): string {
  const { runs, judged, violated, violation } = correctness;
  if (judged === 0) return 'no run has a verdict';
  const counted = `${violated} of ${plural(judged, 'run')} violated`;
  const percent = Math.ceil(100 * upperConfidenceBound({ count: violated, of: judged }) - 1e-9);
  const bound = violated === 0 ? ` (at most ${percent} %, with 95 % confidence)` : '';
  const rest = runs - judged;
  const unjudged = rest === 0 ? '' : `; ${rest} without a verdict`;
  return `${counted}${bound}${unjudged}${violation === null ? '' : `; first violation: ${violation}`}`;
}

/**
 * Returns why a variant cannot be called better or best, or undefined if it can. Low latency is
 * meaningless if the responses are wrong or are errors.
 *
 * @param rivals - the runs of each competing variant
 */
export function findDisqualifyingReason(
  runs: readonly MeasuredRun[],
  rivals: readonly (readonly MeasuredRun[])[],
): string | undefined {
  if (runs.some(({ kept }) => kept === false))
    return 'a run violated the consistency guarantee of the store';
  const rival = rivals.find((others) => failsMoreOften(runs, others));
  if (rival !== undefined) return `its operations ${describeHigherErrorRate(runs, rival)}`;
  // A rare entry can take most of the time, so each one counts alone too.
  const names = new Set(runs.flatMap(({ entries = {} }) => Object.keys(entries)));
  for (const entry of [undefined, ...names]) {
    const own = measureMisses(runs, entry);
    const subject = entry === undefined ? 'its reads' : `its operations of ${entry}`;
    if (rivals.some((others) => findsLessData(own, measureMisses(others, entry))))
      return `${formatPercent(own.share)} of ${subject} found no value`;
  }
  return [...DISQUALIFYING_REASON_BY_EXIT].find(([code]) =>
    runs.some(({ exit }) => exit === code),
  )?.[1];
}

/** A variant that evicts or loses its data does less work, even if its promise allows that. */
const EMPTY_READ_EXCESS_MAX = 0.02;

interface MissRate {
  /** NaN for an entry that never succeeded. */
  readonly share: number;
  readonly count: number;
}

/** @param entry - an entry of an own load; undefined for all reads */
function measureMisses(runs: readonly MeasuredRun[], entry: string | undefined): MissRate {
  if (entry === undefined)
    return { share: meanEmptyReadShare(runs), count: sumOperations(runs)?.succeeded ?? 0 };
  const sum = (field: 'succeeded' | 'misses'): number =>
    runs.reduce((total, { entries }) => total + (entries?.[entry]?.[field] ?? 0), 0);
  return { share: sum('misses') / sum('succeeded'), count: sum('succeeded') };
}

/** The misses of an own load are often frequent, so that their shares differ by chance in short runs. */
function findsLessData(own: MissRate, rival: MissRate): boolean {
  const pooled = (own.share * own.count + rival.share * rival.count) / (own.count + rival.count);
  // A small sample may have no variance of its own.
  const varianceOf = ({ share, count }: MissRate): number =>
    count === 0 ? 0 : Math.max(share * (1 - share), pooled * (1 - pooled)) / count;
  const variance = varianceOf(own) + varianceOf(rival);
  return own.share - rival.share > Math.max(EMPTY_READ_EXCESS_MAX, 4 * Math.sqrt(variance));
}

export function meanEmptyReadShare(runs: readonly MeasuredRun[]): number {
  return runs.reduce((sum, run) => sum + (run.emptyReadShare ?? 0), 0) / runs.length;
}

/** Returns `fail more often (60.2 % against 0 %)`. */
export function describeHigherErrorRate(
  runs: readonly MeasuredRun[],
  rival: readonly MeasuredRun[],
): string {
  const [own, other] = [runs, rival].map((each) => formatErrorRate(sumOperations(each)));
  return `fail more often (${own} against ${other})`;
}
