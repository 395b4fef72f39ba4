import type { Combination } from './combinations.ts';
import { didRunTestStore } from './log.ts';
import type { LoggedRun } from './log-line.ts';
import { EXIT, toKnownExitCode, worstExit } from '../../lib/exit-codes.ts';
import type { LoadedRunDirectory } from '../../report/index.ts';
import { type ClusterEvent, readClusterLog } from '../../results/cluster-log.ts';
import { readRunSites } from '../../results/storage-coverage.ts';
import { countInjectedFaults } from '../hunt/coverage.ts';
import { listClusterStates, measureFailoverNs } from '../hunt/states.ts';
import { type NamedFailure, nameFailures, readOptionalRunRecord } from '../outcome/failure-name.ts';
import { judgeRepeat, kindToReproduce } from '../outcome/recurrence.ts';
import { type RunExitAndAnomalies, summarizeRun } from '../outcome/summarize-run.ts';
import { type ChildRunResult, explainFirstError, findRunDirectory } from '../run/child-run.ts';
import { findFinalOutage, uncoverStall } from '../outcome/outage.ts';
import { isRetryableExit } from '../outcome/outcome.ts';
import type { FailureKind } from '../../results/finding.ts';

export interface RunIntent {
  readonly cell: Combination;
  readonly purpose: LoggedRun['purpose'];
  /** For a repeat: the kind of finding that it tries to reproduce. */
  readonly wanted?: FailureKind | undefined;
  /** Further fields of the run's log line. */
  readonly marks?: Partial<LoggedRun>;
}

export type RunLogFields = Partial<LoggedRun> & Pick<LoggedRun, 'exit'>;

/** Reads the result of a run from its directory. */
export async function assessRun(
  { target, options }: Combination,
  record: LoadedRunDirectory | undefined,
  reported: number | null,
): Promise<RunExitAndAnomalies & { readonly failures: readonly NamedFailure[] }> {
  const honorsPromise = options.allowDocumented === true;
  const subject = { target, workload: String(options['workload']), honorsPromise };
  const stored = record && (await summarizeRun(record, subject));
  const exit = uncoverStall(
    worstExit([stored?.exit ?? EXIT.pass, toKnownExitCode(reported)]),
    record,
  );
  const summary = { anomalies: [], ...stored, exit };
  return { ...summary, failures: await nameFailures(record, summary, subject) };
}

export async function readRunLogFields(
  { cell, purpose, wanted, marks }: RunIntent,
  run: ChildRunResult,
): Promise<RunLogFields> {
  const record = await readOptionalRunRecord(findRunDirectory(run));
  const { exit, failures, why, excused = [], durability } = await assessRun(cell, record, run.exit);
  const kept = record && { directory: record.paths.root };
  if (purpose === 'repeat') {
    const { recurrence, other } = judgeRepeat(wanted, failures);
    return {
      ...logFieldsFromExit(run),
      recurrence,
      ...(other && { otherFinding: other, ...kept }),
    };
  }
  if (purpose === 'control') {
    // The exit code does not show a crash if the run also found the planted bug.
    const crash = failures.find(({ kind }) => kind === 'crash' && marks?.plantedIn === 'client');
    return {
      ...logFieldsFromExit(run),
      ...((run.result?.expectations?.excuses || run.result?.excuses?.isApplied) && {
        isMasked: true,
      }),
      ...(crash && { crash: crash.finding, ...kept }),
    };
  }
  const program = record?.manifest?.program;
  // A retry or a resumed nightly run would replace this run, in which the store may have hung.
  const outage = isRetryableExit(exit) ? findFinalOutage(record) : undefined;
  return {
    ...(failures[0] ??
      (exit !== EXIT.pass && { sentence: explainFirstError(run) ?? why ?? undefined })),
    kind: kindToReproduce(failures),
    exit: exit === toKnownExitCode(run.exit) ? run.exit : exit,
    ...(outage !== undefined && { exit: EXIT.provedNothing, sentence: outage, hasOutage: true }),
    ...(program && { program: { target: cell.target, ...program } }),
    ...(record && { ...kept, ...(await readCoverage(record)) }),
    ...(excused.length > 0 && { excused }),
    ...(durability && { durability }),
  };
}

/** The log records the coverage, because the cluster log of a passed run is deleted. */
async function readCoverage(record: LoadedRunDirectory): Promise<Partial<LoggedRun>> {
  const { faults, paths } = record;
  const events: ClusterEvent[] = [];
  try {
    for await (const event of readClusterLog(paths.cluster)) events.push(event);
  } catch {
    // The log of a killed run may be incomplete. The states before the damage still count.
  }
  const failoverNs = measureFailoverNs(faults);
  const states = listClusterStates(events);
  return { faults: countInjectedFaults(faults), states, failoverNs, storage: readRunSites(record) };
}

export function logFieldsFromExit(run: ChildRunResult<unknown>): RunLogFields {
  const { exit } = run;
  return didRunTestStore(exit) ? { exit } : { exit, sentence: explainFirstError(run) };
}
