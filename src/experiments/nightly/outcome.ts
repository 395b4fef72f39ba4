import { listDecidingRuns } from './findings.ts';
import type { LoggedRun } from './log.ts';
import { toKnownExitCode } from '../../lib/exit-codes.ts';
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
  const outcomes = listDecidingRuns(runs).map(toRunOutcome);
  return decideOutcome(outcomes, [...abandonedTargetReasons(runs), ...problems]);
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
