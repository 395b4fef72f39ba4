import type { Combination } from './combinations.ts';
import type { LoggedRun } from './log.ts';
import { hasCrashed, type LoadedRunDirectory } from '../../report/index.ts';
import { type ClusterEvent, readClusterLog } from '../../results/cluster-log.ts';
import { countInjectedFaults } from '../hunt/coverage.ts';
import { listClusterStates } from '../hunt/states.ts';
import { EXIT, toKnownExitCode, worstExit } from '../../lib/exit-codes.ts';
import {
  buildCrashSignature,
  nameFailure,
  readFatalLine,
  readOptionalRunRecord,
} from '../outcome/failure-name.ts';
import { summarizeRun } from '../outcome/summarize-run.ts';
import { type ChildRunResult, describeFirstError } from '../run/child-run.ts';

export type RunLogFields = Partial<LoggedRun> & Pick<LoggedRun, 'exit'>;

/** Reads the result of a search run from its directory. Only `--expect` excuses a violation. */
export async function readRunLogFields(
  cell: Combination,
  run: ChildRunResult,
): Promise<RunLogFields> {
  const record = await readOptionalRunRecord(run.result?.directory);
  const summary = record && (await summarizeRun(record, { honorsPromise: false }));
  const isWorse =
    summary !== undefined &&
    worstExit([summary.exit, toKnownExitCode(run.exit)]) !== toKnownExitCode(run.exit);
  const exit = isWorse ? summary.exit : run.exit;
  const { excused = [], anomalies = [], why } = summary ?? {};
  const program = record?.manifest?.program;
  const facts = {
    exit,
    ...(program && { program: { target: cell.target, ...program } }),
    ...(record && { directory: record.paths.root, ...(await readCoverage(record)) }),
    ...(excused.length > 0 && { excused }),
  };
  const failure = await nameFailure(
    record,
    { exit: toKnownExitCode(exit), anomalies },
    { target: cell.target, workload: String(cell.options['workload']), honorsPromise: false },
  );
  if (failure !== undefined) {
    const { sentence, ...names } = failure;
    return { ...facts, ...names, ...toOptionalExplanationField(sentence) };
  }
  if (exit === EXIT.pass) return facts;
  return { ...facts, ...toOptionalExplanationField(describeFirstError(run) ?? why ?? undefined) };
}

/** The log records the coverage, because the cluster log of a passed run is deleted. */
async function readCoverage({
  faults,
  paths,
}: LoadedRunDirectory): Promise<Pick<LoggedRun, 'faults' | 'states'>> {
  const events: ClusterEvent[] = [];
  try {
    for await (const event of readClusterLog(paths.cluster)) events.push(event);
  } catch {
    // The log of a killed run may be incomplete. The states before the damage still count.
  }
  return { faults: countInjectedFaults(faults), states: listClusterStates(events) };
}

/** @returns the name of the crash; undefined if no node crashed */
export async function readCrashSignature(
  cell: Combination,
  directory: string,
): Promise<string | undefined> {
  const record = await readOptionalRunRecord(directory);
  if (record?.exits.some(hasCrashed) !== true) return undefined;
  return buildCrashSignature(cell.target, await readFatalLine(record));
}

export function toOptionalExplanationField(text: string | undefined): Pick<LoggedRun, 'sentence'> {
  return text === undefined || text === '' ? {} : { sentence: text };
}
