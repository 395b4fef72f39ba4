import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';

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
