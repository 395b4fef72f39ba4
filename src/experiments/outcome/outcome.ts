import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { EXIT, type ExitCode, toKnownExitCode, worstExit } from '../../lib/exit-codes.ts';
import { exitCodeOf } from '../../lib/failure-message.ts';
import { toRunError } from '../../report/text/print-failure.ts';
import { type Durability, mergeDurability } from './durability.ts';

/** Violations of one kind that `--expect` or a documented weakness of the target excuses. */
export interface ExcusedAnomalyCount {
  readonly kind: AnomalyKind;
  readonly count: number;
  /** The reason given in the `--expect` entry, or the note of the documented weakness. */
  readonly excuse?: string | undefined;
  /** See `LossCheck.operationShare`. Of several runs, the largest. */
  readonly operationShare?: number | undefined;
}

/** Returns the largest share of the load in loss windows; undefined if no loss was excused in windows. */
export function findLargestLossShare(counts: readonly ExcusedAnomalyCount[]): number | undefined {
  const shares = counts.flatMap(({ operationShare }) => operationShare ?? []);
  return shares.length === 0 ? undefined : shares.reduce((a, b) => Math.max(a, b));
}

export interface RunOutcome {
  /** The variant, combination or read mode that the run belongs to. */
  readonly subject: string;
  /** The exit code; null if the process was killed. */
  readonly exit: number | null;
  readonly why?: string | null | undefined;
  readonly directory?: string | null | undefined;
  /** Runs with the same task are attempts at the same work. Absent if the run is never retried. */
  readonly task?: string | undefined;
  /** Outcomes with the same value count as one run, such as a hunt and its findings. */
  readonly partOf?: string | undefined;
  readonly excused?: readonly ExcusedAnomalyCount[] | undefined;
  readonly durability?: Durability | undefined;
}

export interface FailureReason {
  readonly exit: ExitCode;
  /** The variant or combination concerned; null if the reason concerns the whole set. */
  readonly subject: string | null;
  readonly text: string;
  /** How many runs of the subject ended with this exit code. Absent if no run caused it. */
  readonly runs?: { readonly count: number; readonly of: number };
  /** The directory of the first run with this exit code. */
  readonly directory?: string;
}

export interface ExcusedRunsSummary {
  readonly subject: string;
  readonly runs: { readonly count: number; readonly of: number };
  readonly anomalies: readonly ExcusedAnomalyCount[];
  /** The directory of the first run with an excused violation. */
  readonly directory?: string;
}

/** The result of a set of runs. `exit` is 0 if and only if `reasons` is empty. */
export interface OverallOutcome {
  readonly exit: ExitCode;
  /** Sorted by the precedence of their exit codes. */
  readonly reasons: readonly FailureReason[];
  readonly excused: readonly ExcusedRunsSummary[];
  /** Present if a run had an event of a declared loss. */
  readonly durability?: readonly (Durability & { readonly subject: string })[] | undefined;
  /** Sentences on what the result does not cover. They do not affect the exit code. */
  readonly notices?: readonly string[];
}

const RETRYABLE_EXIT_CODES: ReadonlySet<ExitCode> = new Set([
  EXIT.infrastructure,
  EXIT.interrupted,
  EXIT.terminated,
]);

/** Returns whether a run with this exit code is retried, because it did not test the store. */
export function isRetryableExit(exit: number | null): boolean {
  return RETRYABLE_EXIT_CODES.has(toKnownExitCode(exit));
}

/**
 * Decides the exit code of every command that performs or reads several runs. The worst
 * run decides. A later pass erases an earlier failure only if it is a retry after an infrastructure
 * error or an interruption.
 *
 * @param runs - in the order in which they ran
 * @param problems - reasons that no run carries: a missing shard, an abandoned target, a regression
 */
export function decideOutcome(
  runs: readonly RunOutcome[],
  problems: readonly FailureReason[] = [],
): OverallOutcome {
  const counted = dropRetriedRuns(runs);
  const subjects = [...Map.groupBy(counted, ({ subject }) => subject)];
  const all = [
    ...subjects.flatMap(([subject, own]) => collectFailureReasons(subject, own)),
    ...problems.filter(({ exit }) => exit !== EXIT.pass),
  ];
  const reasons = all.toSorted((a, b) => compareExitSeverity(a.exit, b.exit));
  const durability = subjects.flatMap(([subject, own]) => {
    const merged = mergeDurability(own.map((run) => run.durability));
    return merged ? { subject, ...merged } : [];
  });
  return {
    exit: reasons[0]?.exit ?? EXIT.pass,
    reasons,
    excused: subjects.flatMap(([subject, own]) => collectExcusedViolations(subject, own)),
    ...(durability.length > 0 && { durability }),
  };
}

export function addFailureReasons<Outcome extends OverallOutcome>(
  outcome: Outcome,
  more: readonly FailureReason[],
): Outcome {
  const { exit, reasons } = decideOutcome([], [...outcome.reasons, ...more]);
  return { ...outcome, exit, reasons };
}

export function hasExcusedViolations({ excused = [] }: Pick<RunOutcome, 'excused'>): boolean {
  return excused.length > 0;
}

export function errorReason(error: unknown): FailureReason {
  const { code, what } = toRunError(error);
  return { exit: exitCodeOf(error), subject: null, text: `${code} ${what}` };
}

export function makeInfraFailureReason(text: string): FailureReason {
  return { exit: EXIT.infrastructure, subject: null, text };
}

export function provedNothingReason(text: string): FailureReason {
  return { exit: EXIT.provedNothing, subject: null, text };
}

/** Returns the failure reason for an interrupted set of runs, or nothing if no signal arrived. */
export function listInterruptFailures(exit: ExitCode | undefined): readonly FailureReason[] {
  return exit === undefined
    ? []
    : [{ exit, subject: null, text: 'a signal interrupted the command before all runs finished' }];
}

function compareExitSeverity(a: ExitCode, b: ExitCode): number {
  if (a === b) return 0;
  return worstExit([a, b]) === a ? -1 : 1;
}

function dropRetriedRuns(runs: readonly RunOutcome[]): readonly RunOutcome[] {
  const lastAttempts = new Map(runs.map(({ task }, index) => [task, index]));
  return runs.filter(
    ({ task, exit }, index) =>
      task === undefined || lastAttempts.get(task) === index || !isRetryableExit(exit),
  );
}

function collectFailureReasons(
  subject: string,
  runs: readonly RunOutcome[],
): readonly FailureReason[] {
  const byExit = Map.groupBy(runs, ({ exit }) => toKnownExitCode(exit));
  byExit.delete(EXIT.pass);
  return Array.from(byExit, ([exit, failed]) => {
    const first = failed.find(({ why }) => typeof why === 'string') ?? failed[0];
    return {
      exit,
      subject,
      text: first?.why ?? (first?.exit === null ? 'the run was killed' : ''),
      runs: { count: countRuns(failed), of: countRuns(runs) },
      ...optionalDirectoryField(first),
    };
  });
}

function collectExcusedViolations(
  subject: string,
  runs: readonly RunOutcome[],
): readonly ExcusedRunsSummary[] {
  const affected = runs.filter(hasExcusedViolations);
  if (affected.length === 0) return [];
  const byKind = Map.groupBy(
    affected.flatMap(({ excused = [] }) => excused),
    ({ kind }) => kind,
  );
  const anomalies = Array.from(byKind, ([kind, each]) => {
    const count = each.reduce((sum, one) => sum + one.count, 0);
    const operationShare = findLargestLossShare(each);
    const share = operationShare !== undefined && { operationShare };
    return { kind, count, excuse: each[0]?.excuse, ...share };
  });
  const counts = { count: countRuns(affected), of: countRuns(runs) };
  return [{ subject, runs: counts, anomalies, ...optionalDirectoryField(affected[0]) }];
}

function countRuns(runs: readonly RunOutcome[]): number {
  return new Set(runs.map(({ partOf }, index) => partOf ?? index)).size;
}

function optionalDirectoryField(run: RunOutcome | undefined): { readonly directory?: string } {
  return typeof run?.directory === 'string' ? { directory: run.directory } : {};
}
