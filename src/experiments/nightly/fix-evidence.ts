/**
 * Decides how many passes confirm a fix. Every night may start another streak of passes, so all
 * streaks in the life of a finding share one error rate.
 *
 * SAFETY: if the bug stays, the f failures of a replay are equally likely to fall on any of its runs,
 * whatever its rate. The chance that all fall on the first n of n + m runs, C(n, f) / C(n + m, f), is
 * thus a valid p-value at any time before the next failure. The streak after failure f may spend the
 * share 1 / (f (f + 1)) of the error rate, and these shares add up to 1.
 */
import type { ReproductionCounts } from '../hunt/shrink.ts';

const ERROR_RATE = 0.05;
/** The share of the first replay of a finding. Those that replace it divide the rest. */
const FIRST_REPLAY_SHARE = 0.8;

/**
 * Returns the consecutive passes on changed code that confirm a fix; null if the replay never failed.
 *
 * @param spentReplays - the earlier replays of the finding that had a chance to confirm a fix
 */
export function countPassesToFix(counts: ReproductionCounts, spentReplays: number): number | null {
  const { failed, otherFindings = 0 } = counts;
  if (failed === 0) return null;
  // A run with another finding may pass once that one is fixed, so it must not raise the rate.
  const runs = counts.runs + otherFindings;
  const share =
    spentReplays === 0 ? FIRST_REPLAY_SHARE : (1 - FIRST_REPLAY_SHARE) * shareOf(spentReplays);
  const limit = ERROR_RATE * share * shareOf(failed);
  if (failed === 1) return Math.ceil(runs / limit - runs);
  let passes = 0;
  for (let chance = 1; chance > limit; chance *= 1 - failed / (runs + passes)) passes++;
  return passes;
}

const shareOf = (number: number): number => 1 / (number * (number + 1));
