import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import type { VerdictSeverity } from '../browser/chart-data.ts';

/** The name of each exit code. The names also appear in JSON output. */
const EXIT_CODE_NAMES: Readonly<Record<number, string>> = {
  0: 'pass',
  1: 'violation',
  2: 'unknown',
  3: 'threshold broken',
  4: 'regression',
  5: 'proved nothing',
  6: 'node crashed',
  64: 'usage',
  70: 'a bug in Gong',
  75: 'infrastructure',
  130: 'interrupted',
  143: 'terminated',
};

export function exitCodeName(exit: number): string {
  return EXIT_CODE_NAMES[exit] ?? `exit ${exit}`;
}

/** Names an exit code for people. A stall shares its code with thresholds, but needs none. */
export function describeExitCode(exit: number, hasStalled: boolean): string {
  return hasStalled && exit === EXIT.thresholdBroken ? 'no progress' : exitCodeName(exit);
}

/** JUnit reports these exit codes as failures of the store, and all others as test errors. */
export const STORE_FAILURE_EXIT_CODES: ReadonlySet<ExitCode> = new Set([
  EXIT.violation,
  EXIT.nodeCrashed,
  EXIT.thresholdBroken,
  EXIT.regression,
]);

/** Returns the colour of a page's headline: red for a failure of the store, amber for no result. */
export function toneOfExit(exit: ExitCode): VerdictSeverity {
  if (exit === EXIT.pass) return 'good';
  return STORE_FAILURE_EXIT_CODES.has(exit) ? 'bad' : 'doubt';
}
