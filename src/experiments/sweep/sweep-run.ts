import { type ExitCode, toKnownExitCode, worstExit } from '../../lib/exit-codes.ts';
import type { MeasuredRun } from '../compare/comparison-report.ts';

/** One run of a sweep: the content of `cells/<number>.json`. */
export interface SweepRun extends MeasuredRun {
  /** In a simultaneous sweep, the run of the reference combination that shared the machine. */
  readonly reference?: MeasuredRun | undefined;
}

/** Returns the worse exit code of a run and its reference run. */
export function exitOfSweepRun({ exit, reference }: SweepRun): ExitCode {
  return worstExit([exit, reference?.exit ?? exit].map(toKnownExitCode));
}

/** Returns the runs, followed by the reference runs that did not pass, which also count. */
export function includeFailedReferences(runs: readonly SweepRun[]): readonly MeasuredRun[] {
  const references = runs.flatMap(({ reference }) => reference ?? []);
  return [...runs, ...references.filter(({ exit }) => exit !== 0)];
}
