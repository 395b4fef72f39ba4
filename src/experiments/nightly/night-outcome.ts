import type { PastRun } from './night-log.ts';
import { EXIT, exitOfProcess } from '../../lib/exit-codes.ts';
import {
  type CountedRun,
  decideOutcome,
  type Reason,
  type SetOutcome,
} from '../outcome/outcome.ts';

/**
 * Derives the exit code and reasons of a nightly run from its log.
 *
 * @param runs - in order, including those before an interruption
 * @param problems - reasons that the log does not record
 */
export function decideNight(runs: readonly PastRun[], problems: readonly Reason[]): SetOutcome {
  return decideOutcome(runs.map(countRun), [...listAbandoned(runs), ...problems]);
}

export function withReasons<Outcome extends SetOutcome>(
  outcome: Outcome,
  more: readonly Reason[],
): Outcome {
  const { exit, reasons } = decideOutcome([], [...outcome.reasons, ...more]);
  return { ...outcome, exit, reasons };
}

/** Creates a reason for an infrastructure problem that concerns the whole nightly run. */
export function infrastructureReason(text: string): Reason {
  return { exit: EXIT.infrastructure, subject: null, text };
}

export function listAbandoned(runs: readonly PastRun[]): readonly Reason[] {
  const byTarget = new Map(
    runs.flatMap((run) => (run.abandoned === undefined ? [] : [[run.abandoned, run] as const])),
  );
  return Array.from(byTarget, ([target, { exit, sentence = 'the run reported no error' }]) => ({
    exit: exitOfProcess(exit),
    subject: null,
    text: `${target} was abandoned: ${sentence}`,
  }));
}

function countRun(run: PastRun): CountedRun {
  const { cell, seed, seeds, purpose, exit, finding, anomaly, sentence, directory, excused } = run;
  const explained =
    anomaly === undefined || sentence === undefined ? sentence : `${anomaly}: ${sentence}`;
  return {
    subject: cell,
    exit,
    why: explained ?? finding,
    directory,
    task: JSON.stringify([cell, seeds ?? seed]),
    isAuxiliary: purpose !== 'search',
    excused,
  };
}
