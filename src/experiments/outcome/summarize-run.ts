import { type AnomalyKindTally, tallyAnomaliesByKind } from '../../report/anomalies.ts';
import {
  describeClusterFinding,
  describeNodeExit,
  exitCodeOfFinding,
  hasCrashed,
  type LoadedRunDirectory,
  listThresholdResults,
  type RunResults,
} from '../../report/index.ts';
import { EXIT, type ExitCode, toKnownExitCode, worstExit } from '../../lib/exit-codes.ts';
import type { RunOutcome } from './outcome.ts';

/** The facts of one run directory that affect the outcome of a set of runs. */
export interface RunExitAndAnomalies extends Pick<RunOutcome, 'why' | 'excused'> {
  readonly exit: ExitCode;
  readonly anomalies: readonly AnomalyKindTally[];
}

/**
 * Summarizes a stored run.
 *
 * @param options.honorsPromise - whether a violation that the target documents counts as excused.
 *   The other failures of such a run, such as a broken threshold, still count.
 * @param options.exit - the exit code of the run, if known. It also reflects an error that occurred
 *   while the reports were written, which the directory does not record.
 */
export async function summarizeRun(
  record: LoadedRunDirectory,
  options: { readonly honorsPromise: boolean; readonly exit?: ExitCode | undefined },
): Promise<RunExitAndAnomalies> {
  const hint = explainUnusedExpectations(record);
  const anomalies = (await tallyAnomaliesByKind(record)).map((anomaly) => ({
    ...anomaly,
    explanation: `${anomaly.explanation}${hint}`,
  }));
  const isExcused = ({ excusedBy }: AnomalyKindTally): boolean =>
    excusedBy === 'expectation' || (excusedBy === 'promise' && options.honorsPromise);
  const unexcused = anomalies.find((anomaly) => !isExcused(anomaly));
  const failures = listNonViolationFailures(record);
  const recorded = options.exit ?? toKnownExitCode(record.outcome?.exit ?? null);
  const isAllExcused = anomalies.length > 0 && unexcused === undefined;
  const exit =
    recorded === EXIT.violation && isAllExcused
      ? worstExit(failures.map((failure) => failure.exit))
      : // A run that was killed after its verdict has no exit code, but it has the violation.
        worstExit([recorded, ...(unexcused === undefined ? [] : [EXIT.violation])]);
  const why =
    exit === EXIT.violation && unexcused !== undefined
      ? `${unexcused.kind}: ${unexcused.explanation}`
      : explainRunExit(record, exit);
  const excused = anomalies
    .filter(isExcused)
    .map(({ kind, count, excuse }) => ({ kind, count, excuse }));
  return { exit, why: exit === EXIT.pass ? null : (why ?? null), excused, anomalies };
}

/** Returns the first failure of a run that causes this exit code. */
export function explainRunExit(run: RunResults, exit: ExitCode): string | undefined {
  const violation = exit === EXIT.violation ? run.verdict?.failures[0]?.sentence : undefined;
  const other = listNonViolationFailures(run).find((failure) => failure.exit === exit);
  return other?.why ?? violation ?? run.outcome?.errors[0]?.what;
}

/** Returns a hint if an `--expect` entry has expired or none matches the run, or else ''. */
function explainUnusedExpectations({ outcome, manifest }: LoadedRunDirectory): string {
  if (!outcome?.expectations || manifest === undefined) return '';
  const { file, entries, others } = outcome.expectations;
  const expired = entries.find((entry) => entry.outcome === 'expired')?.expectation;
  if (expired !== undefined)
    return ` (the known-failure entry in ${file} expired on ${expired.expires})`;
  if (entries.length > 0 || others === 0) return '';
  return ` (${file} has no entry with the target "${manifest.target}" and the workload "${manifest.workload}")`;
}

/** Lists every failure of a run other than a violation in its history, with the exit code that it causes. */
function listNonViolationFailures(record: RunResults): readonly { exit: ExitCode; why: string }[] {
  const { exits, gateFailures, verdict, outcome } = record;
  const failures: { exit: ExitCode; why: string }[] = [];
  const add = (exit: ExitCode, why: string): void => void failures.push({ exit, why });
  for (const finding of record.findings) {
    add(exitCodeOfFinding(finding), describeClusterFinding(finding));
  }
  for (const exit of exits) {
    if (hasCrashed(exit)) add(EXIT.nodeCrashed, describeNodeExit(exit));
    else if (exit.explainedBy === undefined) add(EXIT.infrastructure, describeNodeExit(exit));
  }
  if (outcome === undefined)
    add(EXIT.infrastructure, 'the run ended before it recorded its outcome');
  if (outcome?.interrupted === true) add(EXIT.interrupted, 'the run was interrupted');
  for (const { code, what } of outcome?.errors ?? []) {
    add(code === 'GONG-E070' ? EXIT.bug : EXIT.infrastructure, `${code} ${what}`);
  }
  for (const { gate, sentence } of gateFailures) {
    add(EXIT.provedNothing, `sanity check ${gate} failed: ${sentence}`);
  }
  if (verdict?.completed === 0) add(EXIT.provedNothing, 'no operation completed');
  if ((verdict?.keys.unknown ?? 0) > 0 || verdict?.valid === 'unknown') {
    add(EXIT.unknown, 'the checker reached no verdict within its budget');
  }
  for (const { kept, text, shown } of listThresholdResults(record)) {
    if (!kept) add(EXIT.thresholdBroken, `threshold ${text} failed: ${shown}`);
  }
  return failures;
}
