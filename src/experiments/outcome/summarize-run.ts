import { assessStoredRun } from '../../report/record.ts';
import type { AnomalyKindTally } from '../../results/anomalies.ts';
import {
  exitCodeOfResults,
  listCheckResults,
  type LoadedRunDirectory,
  type RunResults,
} from '../../report/index.ts';
import { EXIT, type ExitCode, toKnownExitCode, worstExit } from '../../lib/exit-codes.ts';
import { mergeDurability, readDurability } from './durability.ts';
import type { RunOutcome } from './outcome.ts';

/** The facts of one run directory that affect the outcome of a set of runs. */
export interface RunExitAndAnomalies extends Pick<RunOutcome, 'why' | 'excused' | 'durability'> {
  readonly exit: ExitCode;
  readonly anomalies: readonly AnomalyKindTally[];
}

interface SummaryOptions {
  readonly honorsPromise: boolean;
  readonly exit?: ExitCode | undefined;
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
  options: SummaryOptions,
): Promise<RunExitAndAnomalies> {
  if (record.workloads !== undefined) return summarizeWorkloads(record, options);
  const hint = explainUnusedExpectations(record);
  const tallies = record.outcome?.anomalies ?? (await assessStoredRun(record)).anomalies;
  const anomalies = tallies.map((anomaly) => ({
    ...anomaly,
    explanation: `${anomaly.explanation}${hint}`,
  }));
  const isExcused = ({ excusedBy }: AnomalyKindTally): boolean =>
    excusedBy === 'expectation' || (excusedBy === 'promise' && options.honorsPromise);
  const unexcused = anomalies.find((anomaly) => !isExcused(anomaly));
  const recorded = options.exit ?? toKnownExitCode(record.outcome?.exit ?? null);
  const isAllExcused = anomalies.length > 0 && unexcused === undefined;
  const exit =
    recorded === EXIT.violation && isAllExcused
      ? exitCodeOfResults(listCheckResults(record, true))
      : // A run that was killed after its verdict has no exit code, but it has the violation.
        worstExit([recorded, ...(unexcused === undefined ? [] : [EXIT.violation])]);
  const why =
    exit === EXIT.violation && unexcused !== undefined
      ? `${unexcused.kind}: ${unexcused.explanation}`
      : explainRunExit(record, exit);
  const losses = record.outcome?.losses;
  const share = losses && { operationShare: losses.operationShare };
  const excused = anomalies
    .filter(isExcused)
    .map(({ kind, count, excuse }) => ({ kind, count, excuse, ...share }));
  const durability = readDurability(record);
  return { exit, why: exit === EXIT.pass ? null : (why ?? null), excused, durability, anomalies };
}

/** SAFETY: each workload has its own excuses, so each is summarized alone. */
async function summarizeWorkloads(
  record: LoadedRunDirectory,
  { honorsPromise, exit: given }: SummaryOptions,
): Promise<RunExitAndAnomalies> {
  const { workloads = [], outcome } = record;
  const all = await Promise.all(
    workloads.map(async (one) => ({
      name: one.name,
      ...(await summarizeRun(one, { honorsPromise })),
    })),
  );
  // The code of the run adds something only if no workload has it, as after a late error.
  const recorded = given ?? toKnownExitCode(outcome?.exit ?? null);
  const isOfWorkload = workloads.some((one) => one.outcome?.exit === recorded);
  const exit = worstExit([...all.map((one) => one.exit), isOfWorkload ? EXIT.pass : recorded]);
  const causes = all.filter((one) => one.exit === exit);
  const cause = causes.find(({ anomalies }) => anomalies.length > 0) ?? causes[0];
  const why = cause?.why ? `${cause.name}: ${cause.why}` : explainRunExit(record, exit);
  return {
    exit,
    why: exit === EXIT.pass ? null : (why ?? null),
    excused: all.flatMap(({ excused = [] }) => excused),
    durability: mergeDurability(all.map(({ durability }) => durability)),
    anomalies: all.flatMap(({ anomalies }) => anomalies),
  };
}

/** Returns the first failure of a run that causes this exit code. */
export function explainRunExit(run: RunResults, exit: ExitCode): string | undefined {
  const causes = listCheckResults(run, exit !== EXIT.violation).filter((one) => one.exit === exit);
  // The exit of a node usually causes the errors that accompany it.
  const cause =
    causes.find(({ type }) => type === 'node') ??
    causes.find(({ suite }) => suite !== 'history') ??
    causes[0];
  if (cause === undefined || exit === EXIT.pass) return run.outcome?.errors[0]?.what;
  return cause.reason ?? cause.line ?? cause.sentence;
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
