import {
  type BisectVerdict,
  type CheckoutJudgement,
  countPassesToBisect,
  type Judge,
  judgeCommit,
} from '../hunt/bisect.ts';
import type { ReplayOutcome } from '../hunt/replay.ts';
import { MEASUREMENT_RUNS } from '../hunt/reproduce.ts';
import type { ReproductionCounts } from '../hunt/shrink.ts';

export interface TestedCommit extends CheckoutJudgement {
  readonly commit: string;
}

/** Builds a commit, and replays the finding until `judge` has a verdict. `role` is for the user. */
export type CommitTester = (commit: string, role: string, judge: Judge) => Promise<TestedCommit>;

export interface BisectionRange {
  readonly good: string;
  readonly bad: string;
  /** Lists the ancestors of `bad`, including itself, that are no ancestors of a good commit. The best to test comes first. */
  readonly listSuspects: (bad: string, good: readonly string[]) => Promise<readonly string[]>;
}

/**
 * - `ambiguous`: commits that cannot be tested hide the first bad one
 * - `not-reproduced`: the bad end passes on this machine
 * - `good-end-fails`: the finding is older than the range
 * - `untestable`: one of the ends cannot be tested
 */
export type BisectOutcome =
  | 'found'
  | 'ambiguous'
  | 'not-reproduced'
  | 'good-end-fails'
  | 'untestable';

export interface SearchResult {
  readonly outcome: BisectOutcome;
  /** The commits of which one is the first bad commit. Empty unless both ends are proved. */
  readonly suspects: readonly string[];
  readonly tested: readonly TestedCommit[];
}

/**
 * Finds the first bad commit, after it has proved both ends.
 *
 * SAFETY: the passes that make a commit good follow from the rate of the bad end on this machine. If
 * the finding is rarer here than where it was found, the recorded rate would let bad commits pass.
 *
 * @param recorded - the rate in the replay file, which only decides when to give up on the bad end
 */
export async function searchCommits(
  { good, bad, listSuspects }: BisectionRange,
  recorded: ReproductionCounts | undefined,
  test: CommitTester,
): Promise<SearchResult> {
  let suspects = await listSuspects(bad, [good]);
  const { length: commits } = suspects;
  const patience = (recorded && countPassesToBisect(recorded, commits)) ?? 0;
  const badEnd = await test(bad, 'bad end', (runs) => judgeBadEnd(runs, patience));
  const tested = [badEnd];
  const giveUp = (outcome: BisectOutcome): SearchResult => ({ outcome, suspects: [], tested });
  // A run without a result counts against the rate, as a pass does.
  const needed = countPassesToBisect(badEnd, commits);
  if (needed === null) return giveUp(badEnd.verdict === 'good' ? 'not-reproduced' : 'untestable');

  const judge: Judge = (runs) => judgeCommit(runs, needed);
  const goodEnd = await test(good, 'good end', judge);
  tested.push(goodEnd);
  if (goodEnd.verdict !== 'good')
    return giveUp(goodEnd.verdict === 'bad' ? 'good-end-fails' : 'untestable');

  const list = (wanted: BisectVerdict): readonly string[] =>
    tested.flatMap(({ commit, verdict }) => (verdict === wanted ? commit : []));
  for (let skipsInRow = 0; ;) {
    const open = suspects.filter((id) => !tested.some(({ commit }) => commit === id));
    // The neighbours of a commit that does not build are often broken too.
    const next = open[Math.min(2 ** skipsInRow, open.length) - 1];
    if (next === undefined)
      return { outcome: suspects.length === 1 ? 'found' : 'ambiguous', suspects, tested };
    const result = await test(next, `${suspects.length} commits left`, judge);
    tested.push(result);
    skipsInRow = result.verdict === 'skip' ? skipsInRow + 1 : 0;
    suspects = await listSuspects(list('bad').at(-1) ?? bad, list('good'));
  }
}

/** The bad end runs on after its first failure, to measure its rate. */
function judgeBadEnd(runs: readonly ReplayOutcome[], patience: number): BisectVerdict | undefined {
  const verdict = judgeCommit(runs, Math.max(MEASUREMENT_RUNS, patience));
  return verdict === 'bad' && runs.length < MEASUREMENT_RUNS ? undefined : verdict;
}
