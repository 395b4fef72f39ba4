import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { EXIT, type ExitCode, exitOfProcess, worstExit } from '../../lib/exit-codes.ts';

/** Violations of one kind that an excuse covers. */
export interface ExcusedAnomaly {
  readonly kind: AnomalyKind;
  readonly count: number;
  /** The reason of the known violation, or the note of the promise. */
  readonly excuse?: string | undefined;
}

/** One run of a set, as far as the outcome of the set depends on it. */
export interface CountedRun {
  /** The variant, combination or read mode that the run belongs to. */
  readonly subject: string;
  /** Null: the process was killed. */
  readonly exit: number | null;
  /** Why the run did not pass. */
  readonly why?: string | null | undefined;
  readonly directory?: string | null | undefined;
  /** Runs with the same task are attempts at the same work. Absent: the run is never repeated. */
  readonly task?: string | undefined;
  /** A self-test or shrinking run, which fails on purpose. */
  readonly isAuxiliary?: boolean | undefined;
  readonly excused?: readonly ExcusedAnomaly[] | undefined;
}

/** One cause of an exit code other than 0. */
export interface Reason {
  readonly exit: ExitCode;
  /** Null: the reason concerns the whole set. */
  readonly subject: string | null;
  readonly text: string;
  /** How many runs of the subject ended with this exit code. Absent: no run caused it. */
  readonly runs?: { readonly count: number; readonly of: number };
  /** The directory of the first such run. */
  readonly directory?: string;
}

/** The excused violations of one subject. */
export interface Excused {
  readonly subject: string;
  readonly runs: { readonly count: number; readonly of: number };
  readonly anomalies: readonly ExcusedAnomaly[];
  /** The directory of the first such run. */
  readonly directory?: string;
}

/** The result of a set of runs. `exit` is 0 if and only if `reasons` is empty. */
export interface SetOutcome {
  readonly exit: ExitCode;
  /** In the order of precedence of their exit codes. */
  readonly reasons: readonly Reason[];
  readonly excused: readonly Excused[];
}

const RETRIED: ReadonlySet<ExitCode> = new Set([
  EXIT.infrastructure,
  EXIT.interrupted,
  EXIT.terminated,
]);

/** Whether a later attempt replaces a run that ended so. Such a run says nothing about the store. */
export function isRetried(exit: number | null): boolean {
  return RETRIED.has(exitOfProcess(exit));
}

/**
 * Decides the exit code of `nightly`, `compare`, `sweep`, `merge` and `stale --read-modes`. The worst
 * run decides. A later pass erases an earlier failure only if it is a retry after an infrastructure
 * error or an interruption.
 *
 * @param runs - in the order in which they ran
 * @param problems - reasons that no run carries: a missing shard, an abandoned target, a regression
 */
export function decideOutcome(
  runs: readonly CountedRun[],
  problems: readonly Reason[] = [],
): SetOutcome {
  const counted = withoutRetried(runs.filter(({ isAuxiliary }) => isAuxiliary !== true));
  const subjects = [...Map.groupBy(counted, ({ subject }) => subject)];
  const all = [
    ...subjects.flatMap(([subject, own]) => reasonsOfSubject(subject, own)),
    ...problems.filter(({ exit }) => exit !== EXIT.pass),
  ];
  const reasons = all.toSorted((a, b) => comparePrecedence(a.exit, b.exit));
  return {
    exit: reasons[0]?.exit ?? EXIT.pass,
    reasons,
    excused: subjects.flatMap(([subject, own]) => excusedOfSubject(subject, own)),
  };
}

/** The reason of a set that a signal ended; none without a signal. */
export function interruption(exit: ExitCode | undefined): readonly Reason[] {
  return exit === undefined
    ? []
    : [{ exit, subject: null, text: 'a signal ended the command before all runs were done' }];
}

function comparePrecedence(a: ExitCode, b: ExitCode): number {
  if (a === b) return 0;
  return worstExit([a, b]) === a ? -1 : 1;
}

function withoutRetried(runs: readonly CountedRun[]): readonly CountedRun[] {
  const lastAttempts = new Map(runs.map(({ task }, index) => [task, index]));
  return runs.filter(
    ({ task, exit }, index) =>
      task === undefined || lastAttempts.get(task) === index || !isRetried(exit),
  );
}

function reasonsOfSubject(subject: string, runs: readonly CountedRun[]): readonly Reason[] {
  const byExit = Map.groupBy(runs, ({ exit }) => exitOfProcess(exit));
  byExit.delete(EXIT.pass);
  return Array.from(byExit, ([exit, failed]) => {
    const first = failed.find(({ why }) => typeof why === 'string') ?? failed[0];
    return {
      exit,
      subject,
      text: first?.why ?? (first?.exit === null ? 'the run was killed' : ''),
      runs: { count: failed.length, of: runs.length },
      ...directoryOf(first),
    };
  });
}

function excusedOfSubject(subject: string, runs: readonly CountedRun[]): readonly Excused[] {
  const affected = runs.filter(({ excused = [] }) => excused.length > 0);
  if (affected.length === 0) return [];
  const byKind = Map.groupBy(
    affected.flatMap(({ excused = [] }) => excused),
    ({ kind }) => kind,
  );
  const anomalies = Array.from(byKind, ([kind, each]) => ({
    kind,
    count: each.reduce((sum, { count }) => sum + count, 0),
    excuse: each[0]?.excuse,
  }));
  const counts = { count: affected.length, of: runs.length };
  return [{ subject, runs: counts, anomalies, ...directoryOf(affected[0]) }];
}

function directoryOf(run: CountedRun | undefined): { readonly directory?: string } {
  return typeof run?.directory === 'string' ? { directory: run.directory } : {};
}
