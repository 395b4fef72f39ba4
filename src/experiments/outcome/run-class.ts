import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import type { RunOutcome } from './outcome.ts';

/** `failed`: the store has a bug. `aborted`: a further run would end the same way, or is unwanted. */
export type RunClass = 'passed' | 'failed' | 'inconclusive' | 'aborted';

const FAILED: readonly ExitCode[] = [EXIT.violation, EXIT.nodeCrashed, EXIT.thresholdBroken];
const INCONCLUSIVE: readonly ExitCode[] = [EXIT.provedNothing, EXIT.unknown, EXIT.infrastructure];

/** Classifies one run of a search for failures. */
export function classifyRunExit(exit: ExitCode): RunClass {
  if (exit === EXIT.pass) return 'passed';
  if (FAILED.includes(exit)) return 'failed';
  return INCONCLUSIVE.includes(exit) ? 'inconclusive' : 'aborted';
}

export interface SearchRun extends RunOutcome {
  readonly exit: ExitCode;
}

/** Keeps inconclusive runs from deciding the outcome. Their excused violations still count. */
export function tolerateInconclusiveRuns(runs: readonly SearchRun[]): readonly SearchRun[] {
  return runs.map((run) =>
    classifyRunExit(run.exit) === 'inconclusive' ? { ...run, exit: EXIT.pass } : run,
  );
}
