import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { AUDITED_RECOVERY_NS, FINAL_RECOVERY_NS } from '../../harness/faults/plan.ts';
import { serializeSchedule } from '../../harness/faults/schedule-file.ts';
import { SECOND } from '../../lib/duration.ts';
import { EXIT, type ExitCode, toKnownExitCode } from '../../lib/exit-codes.ts';
import type { LoadedRunDirectory } from '../../report/index.ts';
import type { RunJson } from '../../report/json.ts';
import { writeJson } from '../../results/atomic-file.ts';
import type { GivenOptions } from '../../lib/options/values.ts';
import { type NamedFailure, nameFailures, readOptionalRunRecord } from '../outcome/failure-name.ts';
import type { RunOutcome } from '../outcome/outcome.ts';
import { classifyRunExit } from '../outcome/run-class.ts';
import { summarizeRun } from '../outcome/summarize-run.ts';
import {
  type ChildRunResult,
  explainFirstError,
  findRunDirectory,
  runInChildProcess,
} from '../run/child-run.ts';
import { type Overdue, toOverdueExit } from '../run/deadline.ts';
import { alignForConvergence } from '../../plan/flags/convergence-flags.ts';
import { pinReplayOptions, type ReplayOptions } from '../../plan/replay-file.ts';
import type { TrialFault } from './schedules.ts';
import { uncoverStall } from '../outcome/outage.ts';
import type { FailureKind } from '../../results/finding.ts';
import { listWorkloadNames } from '../../plan/requested-workloads.ts';

/** A history that needs longer is skipped, because further trials are worth more. */
const TRIAL_CHECKER_BUDGET = '15s,2GiB';

export const TRIAL_WITHOUT_FAULTS_NS: number = 5 * SECOND;

/** One short run. A replay file holds all of it. */
export interface Trial {
  readonly options: ReplayOptions;
  readonly faults: readonly TrialFault[];
  /** If false, the faults run one at a time, and each is extended until it shows its evidence. */
  readonly isExact: boolean;
  /** The name of the `TrialKind`. */
  readonly kind?: string;
  /** The scenario of each round, or `QUICK_ROUND`; undefined for a dense round. */
  readonly rounds?: readonly (string | undefined)[] | undefined;
  /** Whether the trial only looks for races between clients, and so tests no fault. */
  readonly isContended?: boolean;
  /** If present, the run plans the quiet time before a loss, which is expected to take this long. */
  readonly quietTimeNs?: number;
}

export interface TrialResult extends Pick<RunOutcome, 'excused' | 'durability'> {
  readonly exit: ExitCode;
  /** The name under which equal failures are grouped. */
  readonly finding: string | undefined;
  readonly failures?: readonly NamedFailure[];
  /** Why the trial failed or was inconclusive. */
  readonly why: string | undefined;
  /** True if the nodes exited or did not settle before the load started. */
  readonly hasFailedToStart?: boolean;
  readonly overdue?: Overdue | undefined;
  /** Undefined if the run left no directory. */
  readonly record: LoadedRunDirectory | undefined;
  /** The result of each workload, also of a single one. Empty if the run left no directory. */
  readonly workloads: readonly TrialWorkload[];
  readonly seconds: number;
}

export interface TrialWorkload {
  readonly name: string;
  /** Inconclusive if the violation of another workload has ended the run. */
  readonly exit: ExitCode;
  readonly record: LoadedRunDirectory;
}

export function toReplayFile({ options, faults, isExact, quietTimeNs }: Trial): object {
  const hasQuietTime = quietTimeNs !== undefined;
  const schedule = { faults: alignForConvergence(faults, options), isExact, hasQuietTime };
  return { schema: 1, options: pinReplayOptions(options), ...serializeSchedule(schedule) };
}

/**
 * Returns the shortest `--duration` that fits the faults and the recovery from them.
 *
 * @param quietNs - the least time after the last fault
 */
export function durationForFaults(
  faults: readonly TrialFault[],
  { audit }: ReplayOptions,
  quietNs = 0,
): string {
  const recoveryNs = Math.max(quietNs, audit === true ? AUDITED_RECOVERY_NS : FINAL_RECOVERY_NS);
  const endNs = Math.max(0, ...faults.map(({ atNs, durationNs }) => atNs + durationNs));
  return `${Math.ceil((10 * (endNs + recoveryNs)) / SECOND) / 10}s`;
}

/**
 * Runs a trial in a child process.
 *
 * @param directory - a new directory for the trial's files, which the caller removes
 */
export async function runTrial(
  trial: Trial,
  context: {
    readonly directory: string;
    readonly defect: string | undefined;
    /** See `ScheduleFileRun.kind`. */
    readonly kind?: FailureKind | undefined;
  },
  signal: AbortSignal,
  runChild: typeof runInChildProcess<RunJson> = runInChildProcess,
): Promise<TrialResult> {
  const { directory, defect, kind } = context;
  const file = path.join(directory, 'trial.json');
  await mkdir(directory, { recursive: true });
  await writeJson(file, toReplayFile(trial));
  const flags = {
    schedule: file,
    resultsDir: directory,
    suite: 'hunt',
    html: false,
    ...(defect !== undefined && { defect }),
  };
  return runScheduleFile({ options: trial.options, flags, kind }, signal, runChild);
}

export interface ScheduleFileRun {
  /** The options in the file. */
  readonly options: ReplayOptions;
  /** The flags of `gong run`, which name the file. */
  readonly flags: GivenOptions;
  /** The kind of finding that the run must tell from others, if it repeats one. */
  readonly kind?: FailureKind | undefined;
}

/** Runs a replay file in a child process. */
export async function runScheduleFile(
  { options: own, flags, kind }: ScheduleFileRun,
  signal: AbortSignal,
  runChild: typeof runInChildProcess<RunJson> = runInChildProcess,
): Promise<TrialResult> {
  const honorsPromise = own.allowDocumented === true;
  const expectsViolations = honorsPromise || own.expect !== undefined;
  // A run stops only at a violation that nothing may excuse. With one workload, it refuses --expect.
  const canStop = own.expect === undefined || listWorkloadNames(own).length > 1;
  // Only the final reads tell these two kinds apart.
  const needsFinalReads = kind === 'stale-read' || kind === 'lost-write';
  const options = {
    budget: own.budget ?? TRIAL_CHECKER_BUDGET,
    stopOnViolation: canStop && !needsFinalReads,
    ...flags,
  };
  const run = await runChild('run', options, signal);
  const result = await readTrialResult(run, { honorsPromise, expectsViolations });
  const { overdue } = run;
  if (overdue === undefined) return result;
  const exit = toOverdueExit(result.exit);
  return {
    ...result,
    exit,
    overdue,
    ...(exit === EXIT.infrastructure && { why: overdue.sentence }),
  };
}

async function readTrialResult(
  run: ChildRunResult,
  {
    honorsPromise,
    expectsViolations,
  }: Readonly<Record<'honorsPromise' | 'expectsViolations', boolean>>,
): Promise<TrialResult> {
  const record = await readOptionalRunRecord(findRunDirectory(run));
  const { seconds } = run;
  const recorded = toKnownExitCode(run.exit);
  if (record === undefined) {
    // Without a run directory, an exit code is no verdict.
    const isVerdict = ['passed', 'failed'].includes(classifyRunExit(recorded));
    const exit = isVerdict ? EXIT.bug : recorded;
    return {
      exit,
      finding: undefined,
      why: explainFirstError(run),
      record,
      workloads: [],
      seconds,
    };
  }
  const summarized = await summarizeRun(record, { honorsPromise, exit: recorded });
  const summary = { ...summarized, exit: uncoverStall(summarized.exit, record) };
  const { target = '', workload = '' } = record.manifest ?? {};
  const failures = await nameFailures(record, summary, { target, workload, honorsPromise });
  const { finding, sentence } = failures[0] ?? {};
  // The verdict explains a violation best, unless its first one may be an expected one.
  const failed = record.workloads?.find(({ name }) => name === failures[0]?.workload) ?? record;
  const explanation = expectsViolations ? undefined : failed.verdict?.failures[0]?.sentence;
  const mistake = summary.exit === EXIT.usage ? explainFirstError(run) : undefined;
  const why = mistake ?? explanation ?? sentence ?? summary.why ?? undefined;
  const hasFailedToStart = run.errors.length > 0 && record.statistics === undefined;
  const { exit, excused, durability } = summary;
  const workloads = await Promise.all(
    record.workloads?.map(async (one): Promise<TrialWorkload> => {
      const own = await summarizeRun(one, { honorsPromise });
      return { name: one.name, exit: own.exit, record: one };
    }) ?? [Promise.resolve({ name: workload, exit, record })],
  );
  return {
    exit,
    finding,
    failures,
    why,
    excused,
    durability,
    hasFailedToStart,
    record,
    workloads,
    seconds,
  };
}
