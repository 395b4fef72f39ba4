import { decideHuntOutcome } from '../hunt/result.ts';
import { sumTrials } from './hunt-coverage.ts';
import { listDecidingRuns } from './failures.ts';
import type { LoggedRun } from './log-line.ts';
import { EXIT, type ExitCode, toKnownExitCode } from '../../lib/exit-codes.ts';
import {
  type RunOutcome,
  addFailureReasons,
  makeInfraFailureReason,
  decideOutcome,
  type FailureReason,
  type OverallOutcome,
} from '../outcome/outcome.ts';
import { identifyHunt } from './searches.ts';

/**
 * Derives the exit code and reasons of a nightly run from its log.
 *
 * @param runs - in order, including those before an interruption
 * @param problems - reasons that the log does not record
 */
export function decideNightlyOutcome(
  runs: readonly LoggedRun[],
  problems: readonly FailureReason[],
): OverallOutcome {
  // Beside an established stall, a possible one must not turn the exit code into 5.
  const stallExit = findStallExit(runs) ?? null;
  const outcomes = listDecidingRuns(runs).map((run) =>
    toRunOutcome(run.hasOutage === true ? { ...run, exit: stallExit } : run),
  );
  const outcome = decideOutcome(outcomes, [
    ...abandonedTargetReasons(runs),
    ...listInconclusiveHunts(runs),
    ...problems,
  ]);
  return addFailureReasons(outcome, listOverdueReasons(runs, outcome));
}

/** Every overdue run counts, even a self-test, a replay or one with a finding. */
function listOverdueReasons(
  runs: readonly LoggedRun[],
  { reasons }: OverallOutcome,
): readonly FailureReason[] {
  const texts = runs.flatMap(({ cell, overdue }) =>
    overdue === undefined || reasons.some(({ text }) => text.includes(overdue.sentence))
      ? []
      : `${cell}: ${overdue.sentence}`,
  );
  return [...new Set(texts)].map(makeInfraFailureReason);
}

/** Applies the rule of `gong hunt` to the trials of all hunts of a combination. */
function listInconclusiveHunts(runs: readonly LoggedRun[]): readonly FailureReason[] {
  const hunts = runs.filter(({ hunt, exit }) => hunt !== undefined && exit === EXIT.pass);
  return [...Map.groupBy(hunts, ({ cell }) => cell)].flatMap(([subject, own]) => {
    const trials = sumTrials(own.flatMap(({ hunt }) => hunt?.trials ?? []));
    const last = own.findLast(({ sentence }) => sentence !== undefined);
    // Only an interruption ends a hunt before its first trial has a result.
    const { reasons } = decideHuntOutcome(trials, [], []);
    return (trials.inconclusive === 0 ? [] : reasons).map((reason) => ({
      ...reason,
      subject,
      text: last === undefined ? reason.text : `${reason.text}; the last problem: ${last.sentence}`,
    }));
  });
}

/** Returns the exit code of an established or possible stall, which that of a signal would hide. */
export function findStallExit(runs: readonly LoggedRun[]): ExitCode | undefined {
  if (
    listDecidingRuns(runs).some(
      ({ exit, finding }) => exit === EXIT.thresholdBroken && finding !== undefined,
    )
  )
    return EXIT.thresholdBroken;
  return runs.some(({ hasOutage }) => hasOutage === true) ? EXIT.provedNothing : undefined;
}

export function abandonedTargetReasons(runs: readonly LoggedRun[]): readonly FailureReason[] {
  const byTarget = new Map(
    runs.flatMap((run) => (run.abandoned === undefined ? [] : [[run.abandoned, run] as const])),
  );
  return Array.from(byTarget, ([target, { exit, sentence, overdue }]) => ({
    exit: overdue === undefined ? toKnownExitCode(exit) : EXIT.infrastructure,
    subject: null,
    text: `${target} was abandoned: ${overdue?.sentence ?? sentence ?? 'the run reported no error'}`,
  }));
}

function toRunOutcome(run: LoggedRun): RunOutcome {
  const { cell, seed, seeds, exit, finding, anomaly, sentence, directory, excused } = run;
  const explained =
    anomaly === undefined || sentence === undefined ? sentence : `${anomaly}: ${sentence}`;
  return {
    subject: cell,
    exit,
    why: explained ?? finding,
    directory,
    task: JSON.stringify([cell, seeds ?? seed]),
    partOf: identifyHunt(run),
    excused,
    durability: run.durability,
  };
}
