import type { PastRun } from './night-log.ts';
import { EXIT, exitOfProcess } from '../../lib/exit-codes.ts';
import {
  type CountedRun,
  decideOutcome,
  type Reason,
  type SetOutcome,
} from '../outcome/outcome.ts';

/**
 * Decides a night from its log. The subject of a run is its combination.
 *
 * @param runs - of this night, in order, also those before an interruption
 * @param problems - reasons that the log does not record
 */
export function decideNight(runs: readonly PastRun[], problems: readonly Reason[]): SetOutcome {
  return decideOutcome(runs.map(countRun), [...listAbandoned(runs), ...problems]);
}

/** Adds reasons to an outcome that is already decided. */
export function withReasons<Outcome extends SetOutcome>(
  outcome: Outcome,
  more: readonly Reason[],
): Outcome {
  const { exit, reasons } = decideOutcome([], [...outcome.reasons, ...more]);
  return { ...outcome, exit, reasons };
}

/** An infrastructure problem of the whole night. */
export function infrastructureReason(text: string): Reason {
  return { exit: EXIT.infrastructure, subject: null, text };
}

/** One reason for each target that was given up. */
export function listAbandoned(runs: readonly PastRun[]): readonly Reason[] {
  const byTarget = new Map(
    runs.flatMap((run) => (run.abandoned === undefined ? [] : [[run.abandoned, run] as const])),
  );
  return Array.from(byTarget, ([target, { exit, sentence = 'the run reported no error' }]) => ({
    exit: exitOfProcess(exit),
    subject: null,
    text: `${target} was given up: ${sentence}`,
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
