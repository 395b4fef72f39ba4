import { EXIT, interruptExit } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import { toGitExit } from '../../lib/git-exit.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { type GivenOptions, omitOptions } from '../../lib/options/values.ts';
import { plural } from '../../lib/text.ts';
import { exitCodeName } from '../../report/index.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendResult,
  sendStart,
} from '../control.ts';
import { parseIntegerFlag } from '../../plan/flags/flag-values.ts';
import { readReplayFile, type ReplayFile } from '../../plan/replay-file.ts';
import type { FindingIdentity } from '../../results/finding.ts';
import { INTERRUPT_MESSAGE } from '../run/run.ts';
import { judgeReplay, type ReplayOutcome } from './replay.ts';
import { countPassesToConfirm } from './reproduce.ts';
import type { ReproductionCounts } from './shrink.ts';
import { runScheduleFile } from './trial.ts';

const COMMITS_MAX = 1_000_000_000;
const ERROR_RATE = 0.05;
/** A commit is skipped after this many runs that neither passed nor showed the finding, unless more have passed. */
const UNDECIDED_RUNS_MAX = 4;

export type BisectVerdict = 'good' | 'bad' | 'skip';

/** Counts the tests of a bisection, including that of its good end. */
export function countBisectSteps(commits: number): number {
  return 1 + Math.ceil(Math.log2(Math.max(1, commits)));
}

/**
 * Returns the passes after which a commit is good. One bad commit that passes for good misleads the
 * whole bisection, so its steps share the error rate. Null if the replay has never failed.
 */
export function countPassesToBisect(counts: ReproductionCounts, commits: number): number | null {
  return countPassesToConfirm(counts, ERROR_RATE / countBisectSteps(commits));
}

/** Returns undefined while the outcomes so far leave the commit undecided. */
export function judgeCommit(
  outcomes: readonly ReplayOutcome[],
  passesNeeded: number,
): BisectVerdict | undefined {
  if (outcomes.includes('recurred')) return 'bad';
  const passes = outcomes.filter((one) => one === 'passed').length;
  if (passes >= passesNeeded) return 'good';
  return outcomes.length - passes >= Math.max(UNDECIDED_RUNS_MAX, passes + 1) ? 'skip' : undefined;
}

export type Judge = (outcomes: readonly ReplayOutcome[]) => BisectVerdict | undefined;

export interface CheckoutJudgement {
  readonly verdict: BisectVerdict;
  readonly runs: number;
  readonly passed: number;
  /** The runs that showed the finding. */
  readonly failed: number;
  /** The reason of the last run that did not pass. */
  readonly why: string | undefined;
}

/** Replays a finding in the working directory until `judge` has a verdict. An interruption gives `skip`. */
export async function judgeCheckout(
  replay: ReplayFile & { readonly finding: FindingIdentity },
  given: GivenOptions,
  judge: Judge,
  control: ExperimentControl,
  run: typeof runScheduleFile = runScheduleFile,
): Promise<CheckoutJudgement> {
  const { finding, terms, options } = replay;
  const flags = { html: false, ...omitOptions(given, ['bisect', 'json', 'open']) };
  const outcomes: ReplayOutcome[] = [];
  let [verdict, why]: [BisectVerdict | undefined, string | undefined] = [undefined, undefined];
  while (verdict === undefined) {
    const result = await run(
      { options: { ...options, ...given }, flags, kind: finding.kind },
      control.signal,
    );
    const { outcome } = judgeReplay({ finding, terms }, result);
    if (control.signal.aborted) break;
    outcomes.push(outcome);
    if (outcome !== 'passed') why = result.why ?? outcome;
    const detail = outcome === 'passed' ? '' : `: ${why}`;
    sendNote(control, `run ${outcomes.length}: ${outcome}${escapeToOneLine(detail)}\n`);
    // A further run of a commit that cannot start would end the same way.
    const isBroken = result.exit === EXIT.usage || result.exit === EXIT.bug;
    verdict = isBroken && outcomes.length === 1 ? 'skip' : judge(outcomes);
  }
  const count = (wanted: ReplayOutcome): number => outcomes.filter((one) => one === wanted).length;
  const counts = { runs: outcomes.length, passed: count('passed'), failed: count('recurred') };
  return { verdict: verdict ?? 'skip', ...counts, why };
}

/**
 * `gong run --schedule REPLAY --bisect COMMITS`: decides whether the checkout has the finding of a replay file.
 *
 * @returns 0 for good, 1 for bad, and 5 for a commit that cannot be tested; see `toGitExit`
 * @throws UserError (`usage`, GONG-E417) if the file has no measured rate
 */
export async function runBisectPredicate(
  given: GivenOptions,
  control: ExperimentControl,
  run: typeof runScheduleFile = runScheduleFile,
): Promise<ExperimentResult> {
  const commits = parseIntegerFlag('--bisect', given.bisect ?? '', { min: 1, max: COMMITS_MAX });
  const replay = given.schedule === undefined ? undefined : readReplayFile(given.schedule);
  const needed = replay?.reproduction && countPassesToBisect(replay.reproduction, commits);
  if (
    replay?.finding === undefined ||
    typeof needed !== 'number' ||
    given.untilFailure !== undefined
  )
    throw usageError({
      code: 'GONG-E417',
      what: '--bisect needs an existing replay file with a measured rate, and no --until-failure',
      why: 'the rate at which the replay fails decides how many passes prove a commit good',
      fix: 'pass --schedule with the replay file of a hunt or a nightly run that has reproduced its finding',
    });
  if (given.dryRun === true) {
    sendNote(control, `a commit is good after ${plural(needed, 'pass', 'passes')}\n`);
    return { exit: EXIT.pass };
  }
  sendStart(control, INTERRUPT_MESSAGE);
  const { finding } = replay;
  const judge: Judge = (outcomes) => judgeCommit(outcomes, needed);
  const judged = await judgeCheckout({ ...replay, finding }, given, judge, control, run);
  const interruption = interruptExit(control.signal);
  if (interruption !== undefined) return { exit: interruption };
  const { verdict, runs, passed, why } = judged;
  const exit = { good: EXIT.pass, bad: EXIT.violation, skip: EXIT.provedNothing }[verdict];
  const text = {
    good: `good: ${passed} runs passed`,
    bad: `bad: run ${runs} showed ${finding.finding}`,
    skip: `skip: this commit cannot be tested: ${why ?? exitCodeName(exit)}`,
  }[verdict];
  const json = {
    schema: 1,
    exit: toGitExit(exit),
    verdict,
    runs,
    passed,
    passesNeeded: needed,
  };
  sendResult(control, json, `${escapeToOneLine(text)}\n`);
  return { exit, json };
}
