import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { UserError } from '../../lib/user-error.ts';
import type { Combination } from './combinations.ts';
import { buildCrashSignature, nameViolation } from './findings.ts';
import type { LoggedRun } from './log.ts';
import { hasCrashed, readRunRecord, type LoadedRunDirectory } from '../../report/index.ts';
import { sanitizeLine } from '../../lib/log-tail.ts';
import { nodeLogPath } from '../../results/paths.ts';
import { EXIT, toKnownExitCode, worstExit } from '../../lib/exit-codes.ts';
import { summarizeRun } from '../outcome/summarize-run.ts';
import { type ChildRunResult, describeFirstError } from './child-run.ts';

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
    ...(record && { directory: record.paths.root }),
    ...(excused.length > 0 && { excused }),
  };
  if (exit === EXIT.violation) {
    const anomaly = anomalies.find(({ excusedBy }) => excusedBy !== 'expectation');
    const { transactions } = record?.verdict ?? {};
    const kind = anomaly?.kind ?? 'other';
    const finding = nameViolation({
      target: cell.target,
      workload: String(cell.options['workload']),
      kind,
      isolation: transactions?.valid === false ? transactions.isolation : undefined,
    });
    return {
      ...facts,
      finding,
      anomaly: kind,
      ...toOptionalExplanationField(anomaly?.explanation),
    };
  }
  if (exit === EXIT.nodeCrashed) {
    const line = record && (await readFatalLine(record));
    return {
      ...facts,
      finding: buildCrashSignature(cell.target, line),
      ...toOptionalExplanationField(line),
    };
  }
  if (exit === EXIT.pass) return facts;
  return { ...facts, ...toOptionalExplanationField(describeFirstError(run) ?? why ?? undefined) };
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

async function readFatalLine({ exits, paths }: LoadedRunDirectory): Promise<string | undefined> {
  const crash = exits.find(hasCrashed);
  if (crash === undefined) return undefined;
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
