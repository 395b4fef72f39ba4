import { listDecidingRuns } from './findings.ts';
import type { LoggedRun } from './log.ts';
import { EXIT, type ExitCode, toKnownExitCode } from '../../lib/exit-codes.ts';
import {
  type RunOutcome,
  decideOutcome,
  type FailureReason,
  type OverallOutcome,
} from '../outcome/outcome.ts';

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
  return decideOutcome(outcomes, [...abandonedTargetReasons(runs), ...problems]);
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
  return Array.from(byTarget, ([target, { exit, sentence = 'the run reported no error' }]) => ({
    exit: toKnownExitCode(exit),
    subject: null,
    text: `${target} was abandoned: ${sentence}`,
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
    excused,
  };
}
