import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { sanitizeLine } from '../../lib/log-tail.ts';
import { UserError } from '../../lib/user-error.ts';
import {
  exitCodeOfFinding,
  hasCrashed,
  type LoadedRunDirectory,
  readRunRecord,
  viewVerdict,
} from '../../report/index.ts';
import { describeLastFault } from '../../report/text/diagnosis.ts';
import type { ClusterFinding, TimestampedNodeExit } from '../../results/cluster-log.ts';
import { describeFailurePlace } from '../../report/text/storage.ts';
import type { Diagnosis, FindingDiagnosis } from '../../results/diagnosis.ts';
import { nodeLogPath } from '../../results/paths.ts';
import { classifyFaults } from './finding-cause.ts';
import { type RunExitAndAnomalies, summarizeRun } from './summarize-run.ts';
import type { FailureKind } from '../../results/finding.ts';

export const CRASH_FINDING = 'a node crashed';
const FATAL_LINE_LENGTH_MAX = 120;
const QUOTED_LINES_MAX = 3;

/** A date, a time or both at the start of a log line, possibly in brackets or after a glog level. */
const LEADING_TIMESTAMP_PATTERN =
  /^\s*\[?(?:(?:\d{4}[-/]\d\d[-/]\d\d|[IWEF]\d{4}|(?:[A-Z][a-z]{2} +){1,2}\d\d?)[T ]+)?\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d| UTC)?\]?[\s:|-]*/;

/** Node.js prints the source line, a caret, the thrown value, and then this line. */
const NODEJS_CRASH_FOOTER_PATTERN = /^Node\.js v\d/;
const CARET_LINE_PATTERN = /^\s*\^+\s*$/;
/** Go prints this line, and then the stack of every goroutine. */
const GO_PANIC_PATTERN: RegExp = /^(panic|fatal error): /;
const GO_STACK_FRAME_PATTERN: RegExp = /\.go:\d+|^goroutine \d+/;
/** Rust prints the message on the following line. */
const RUST_PANIC_PATTERN = /panicked at .*:$/;
const FATAL_LINE_PATTERN =
  /\b(fatal|panic|panicked)\b|\bassert(ion)?\b.*\bfail|^Exception in thread|what\(\):/i;
/** Lines that runtimes and shells print after the cause. */
const CRASH_TRAILER_PATTERN =
  /^(Aborted|exit status \d+|note: run with|stack backtrace:|\s*\.\.\. \d+ more|\s*[\]}]\s*$)/;

const FINDING_NAMES: Partial<Record<ClusterFinding['check'], string>> = {
  'no-progress': 'no progress',
  'data-vanished': 'loses all data',
};

export interface NamedFailure {
  readonly kind: FailureKind;
  readonly exit: ExitCode;
  /** The name under which equal failures of different runs are grouped. */
  readonly finding: string;
  readonly anomaly?: AnomalyKind;
  /** In a run of several workloads, the one whose history has the violation. */
  readonly workload?: string;
  readonly sentence?: string | undefined;
  /** For a violation of the history. Absent in the nightly logs of earlier versions. */
  readonly diagnosis?: FindingDiagnosis | undefined;
  /** The storage fault before the first failure of the run, in words. */
  readonly place?: readonly string[];
  /** The classes of the faults that had begun before the failure. Absent in older logs. */
  readonly priorFaults?: readonly string[] | undefined;
}

/**
 * Names the violations, the crash and the stall of a run, most serious first. The first one caused
 * the exit code and is the finding of the run. Returns none for any other outcome.
 */
export async function nameFailures(
  record: LoadedRunDirectory | undefined,
  { exit, anomalies }: Pick<RunExitAndAnomalies, 'exit' | 'anomalies'>,
  run: { readonly target: string; readonly workload: string; readonly honorsPromise: boolean },
): Promise<readonly NamedFailure[]> {
  const { target, workload, honorsPromise } = run;
  if (record?.workloads !== undefined) {
    const named = await Promise.all(
      record.workloads.map(async (one) => {
        const summary = await summarizeRun(one, { honorsPromise });
        const own = await nameFailures(one, summary, { ...run, workload: one.name });
        return own.map((each) => (each.anomaly ? { ...each, workload: one.name } : each));
      }),
    );
    // Every workload has the failures of the cluster. A violation of a history comes before them.
    const distinct = new Map(named.flat().map((one) => [one.finding, one]));
    const rank = (one: NamedFailure): number => (one.exit !== exit ? 2 : one.anomaly ? 0 : 1);
    const sorted = [...distinct.values()].toSorted((a, b) => rank(a) - rank(b));
    return sorted[0]?.exit === exit ? sorted : [];
  }
  const { breach } = record?.verdict ? viewVerdict(record.verdict) : {};
  const nameAnomaly = (kind: AnomalyKind, sentence?: string): NamedFailure => {
    const finding = nameViolation({ target, workload, kind, breach });
    const diagnosis = findDiagnosis(record, kind);
    const priorFaults = listPriorFaults(record, chooseDiagnosis(record, kind));
    return { kind, exit: EXIT.violation, finding, anomaly: kind, sentence, diagnosis, priorFaults };
  };
  const failures = anomalies
    .filter(
      ({ excusedBy }) => excusedBy !== 'expectation' && !(honorsPromise && excusedBy === 'promise'),
    )
    .flatMap(({ kind, explanation }) => {
      const { invariants, hasOthers } = nameBrokenInvariants(record, kind, run);
      return [...invariants, ...(hasOthers ? [nameAnomaly(kind, explanation)] : [])];
    });
  const crash = record?.exits.find(hasCrashed);
  if (exit === EXIT.nodeCrashed || crash !== undefined) {
    const fatalLine = record && crash && (await readFatalLine(record, crash));
    const finding = buildCrashSignature(target, fatalLine);
    const sentence = crash && describeCrash(crash, fatalLine);
    failures.push({ kind: 'crash', exit: EXIT.nodeCrashed, finding, sentence });
  }
  for (const observed of record?.findings ?? []) {
    const { check: kind, severity, sentence } = observed;
    if (severity === 'warning') continue;
    const finding = `${target}: ${FINDING_NAMES[kind] ?? `violates Raft (${kind})`}`;
    const priorFaults = listPriorFaults(record);
    failures.push({ kind, exit: exitCodeOfFinding(observed), finding, sentence, priorFaults });
  }
  const causes = failures.filter((one) => one.exit === exit);
  if (causes.length === 0 && exit === EXIT.violation) causes.push(nameAnomaly('other'));
  const place = record === undefined ? [] : describeFailurePlace(record);
  const located = causes.map((one) => (place.length === 0 ? one : { ...one, place }));
  return causes.length === 0 ? [] : [...located, ...failures.filter((one) => one.exit !== exit)];
}

/** Each invariant is a kind of its own, so that a finding recurs only with the same invariant. */
function nameBrokenInvariants(
  record: LoadedRunDirectory | undefined,
  kind: AnomalyKind,
  { target, workload }: { readonly target: string; readonly workload: string },
): { readonly invariants: readonly NamedFailure[]; readonly hasOthers: boolean } {
  const all = listDiagnoses(record, kind);
  const broken = all.filter(({ name }) => name === 'broken-invariant');
  const failing = broken.filter(({ isExcused }) => !isExcused);
  const invariants = (all.every(({ isExcused }) => isExcused) ? broken : failing).map(
    ({ name, title, summary, typicalCause, anomaly }): NamedFailure => ({
      kind: `invariant:${anomaly}`,
      exit: EXIT.violation,
      finding: `${target}: breaks the invariant "${anomaly}" (${workload})`,
      anomaly: kind,
      sentence: summary,
      diagnosis: { name, title, summary, typicalCause },
      priorFaults: listPriorFaults(record),
    }),
  );
  return { invariants, hasOthers: broken.length === 0 || broken.length < all.length };
}

function listDiagnoses(record: LoadedRunDirectory | undefined, kind: AnomalyKind) {
  const all = record?.outcome?.diagnoses ?? [];
  return all.filter(({ counts }) => counts.some((one) => one.kind === kind));
}

/** Returns the diagnosis of the violations of one kind. A pattern is preferred to none. */
function chooseDiagnosis(record: LoadedRunDirectory | undefined, kind: AnomalyKind) {
  const own = listDiagnoses(record, kind).filter(({ name }) => name !== 'broken-invariant');
  return own.find(({ name }) => name !== 'undiagnosed') ?? own[0];
}

/** Includes the faults of an audit. Without the operations of a diagnosis, all faults count. */
function listPriorFaults(
  record: LoadedRunDirectory | undefined,
  diagnosis?: Diagnosis,
): readonly string[] | undefined {
  if (record === undefined) return undefined;
  const times = diagnosis?.operations.map(({ returnTime }) => returnTime ?? Infinity) ?? [];
  const endNs = times.length === 0 ? Infinity : Math.max(...times);
  return classifyFaults(
    record.faults.filter((one) =>
      one.outcome === 'injected'
        ? one.startedNs - (one.injectionNs ?? 0) <= endNs
        : one.outcome !== 'skipped',
    ),
  );
}

function findDiagnosis(
  record: LoadedRunDirectory | undefined,
  kind: AnomalyKind,
): FindingDiagnosis | undefined {
  const chosen = chooseDiagnosis(record, kind);
  if (chosen === undefined) return undefined;
  const { name, title, summary, typicalCause } = chosen;
  const lastFault = record && describeLastFault(chosen, record)?.text;
  return { name, title, summary, typicalCause, ...(lastFault !== undefined && { lastFault }) };
}

export function nameViolation(violation: {
  readonly target: string;
  readonly workload: string;
  readonly kind: string;
  readonly breach?: string | undefined;
}): string {
  const { target, workload, kind, breach = 'not linearizable' } = violation;
  return `${target}: ${breach} (${workload}, ${kind})`;
}

/** The name omits addresses, timestamps and line numbers, which differ from crash to crash. */
export function buildCrashSignature(target: string, fatalLine: string = ''): string {
  const pattern = fatalLine
    .replace(LEADING_TIMESTAMP_PATTERN, '')
    .replaceAll(/\/gong-[\dA-Za-z]{6}\b/g, '/gong-#') // a temporary directory
    .replaceAll(/0x[\da-f]+|\d+/gi, '#')
    .trim();
  return `${target}: ${CRASH_FINDING}${pattern === '' ? '' : `: ${pattern.slice(0, FATAL_LINE_LENGTH_MAX)}`}`;
}

/** @returns undefined if the run left no directory, or the directory was removed */
export async function readOptionalRunRecord(
  directory: string | undefined,
): Promise<LoadedRunDirectory | undefined> {
  if (directory === undefined) return undefined;
  try {
    return await readRunRecord(directory);
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}

/** Quotes the fatal line. A program's own last message is often generic, and follows the cause. */
export function describeCrash(
  { node, hasFailedToRestart, lastLines = [] }: TimestampedNodeExit,
  fatalLine: string | undefined,
): string {
  const what = `${node} ${hasFailedToRestart === true ? 'failed to restart' : 'crashed'}`;
  if (fatalLine === undefined) return what;
  const lines = lastLines.map((line) => line.trim());
  const end = NODEJS_CRASH_FOOTER_PATTERN.test(lines.at(-1) ?? '')
    ? 0
    : lines.lastIndexOf(fatalLine) + 1;
  const quoted = end === 0 ? [fatalLine] : lines.slice(0, end).slice(-QUOTED_LINES_MAX);
  return `${what}; it logged ${quoted.map((line) => `"${line}"`).join(', then ')}`;
}

async function readFatalLine(
  { paths }: LoadedRunDirectory,
  crash: TimestampedNodeExit,
): Promise<string | undefined> {
  const { node, fatalLine, lastLines = [] } = crash;
  if (fatalLine !== undefined) return fatalLine;
  const isGoDump = lastLines.some((line) => GO_STACK_FRAME_PATTERN.test(line));
  const panic = isGoDump ? await findGoPanic(nodeLogPath(paths, node)) : undefined;
  return panic ?? findFatalLine(lastLines);
}

/** The goroutine dump pushes the message out of the last lines. */
async function findGoPanic(logFile: string): Promise<string | undefined> {
  const input = createReadStream(logFile);
  try {
    for await (const line of createInterface({ input })) {
      if (GO_PANIC_PATTERN.test(line)) return sanitizeLine(line);
    }
    return undefined;
  } catch {
    // Without the log, the finding is named after the node's last lines.
    return undefined;
  } finally {
    input.destroy();
  }
}

/** Picks the cause of a crash from the last lines of a node's log, without stack frames. */
export function findFatalLine(lines: readonly string[]): string | undefined {
  // A command line library may print its help after the error.
  const usage = lines.findLastIndex((line) => line.startsWith('Usage:'));
  if (usage > 0) return findFatalLine(lines.slice(0, usage));
  if (NODEJS_CRASH_FOOTER_PATTERN.test(lines.at(-1) ?? '')) {
    const caret = lines.findLastIndex((line) => CARET_LINE_PATTERN.test(line));
    const thrown = lines.slice(caret + 1, -1);
    return (thrown.find((line) => /^\S*(Error|Exception)\b/.test(line)) ?? thrown[0])?.trim();
  }
  const fatal = lines.findLastIndex(
    (line) => FATAL_LINE_PATTERN.test(line) && !GO_STACK_FRAME_PATTERN.test(line),
  );
  const line = lines[fatal];
  if (line === undefined)
    return lines.findLast((each) => !CRASH_TRAILER_PATTERN.test(each))?.trim();
  return (RUST_PANIC_PATTERN.test(line) ? (lines[fatal + 1] ?? line) : line).trim();
}
