import { spawn } from 'node:child_process';
import { getCompileCacheDir } from 'node:module';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { escapeToOneLine } from '../../lib/one-line.ts';
import type { RunJson } from '../../report/json.ts';
import type { HarnessErrorRecord } from '../../results/cluster-log.ts';
import { SEND_ERRORS_ENV_VAR } from '../../report/text/print-failure.ts';
import { toKnownExitCode } from '../../lib/exit-codes.ts';
import { type Overdue, toOverdueExit } from './deadline.ts';
import { interruptRun, isHeartbeat, superviseRun } from './supervise.ts';
import type { SimFlags } from '../sim/flags.ts';
import type { GivenOptions } from '../../lib/options/values.ts';

/** `run` does not add the options that expose a planted bug. `gong` runs a whole command line. */
export type ChildRequest = { readonly hasCaller?: boolean } & (
  | { readonly command: 'run'; readonly options: GivenOptions }
  | { readonly command: 'sim'; readonly options: Partial<SimFlags> }
  | { readonly command: 'gong'; readonly argv: readonly string[] }
);

/** Returns the arguments of `node`. Credentials are no options; they stay in the environment. */
export function buildChildArgs(request: ChildRequest): readonly string[] {
  const entryPoint = fileURLToPath(new URL('../../cli/child.ts', import.meta.url));
  // Node appends a subdirectory for its version to the directory of the cache.
  const cache = getCompileCacheDir();
  return [entryPoint, JSON.stringify(request), ...(cache ? [dirname(cache)] : [])];
}

export interface ChildRunResult<Result = RunJson> {
  /** Null if the child was killed by a signal. */
  readonly exit: number | null;
  /** The child's `--json` output; undefined if it printed none. */
  readonly result: Result | undefined;
  readonly errors: readonly HarnessErrorRecord[];
  readonly seconds: number;
  /** The run directory, which a killed child does not print. */
  readonly directory?: string | undefined;
  /** Present if the child has missed its deadline. */
  readonly overdue?: Overdue | undefined;
}

/**
 * Runs a Gong command in a child process, so that neither a crash nor a hang of one run can stop the suite.
 *
 * @param signal - interrupts the child like Ctrl-C: it heals faults, stops and saves its results
 * @param onViolation - see `RunHooks`
 */
export async function runInChildProcess<Result = RunJson>(
  command: 'run' | 'sim',
  options: GivenOptions & Partial<SimFlags>,
  signal: AbortSignal,
  onViolation?: (text: string) => void,
): Promise<ChildRunResult<Result>> {
  const startMs = performance.now();
  const args = buildChildArgs({ command, options: { ...options, json: true } });
  const child = spawn(process.execPath, args, {
    // The IPC channel carries the child's errors. It closes when this process is killed, and the child then ends.
    stdio: ['ignore', 'pipe', 'ignore', 'ipc'],
    // Otherwise every child would write its own CI annotations and job summary.
    env: {
      ...process.env,
      GITHUB_ACTIONS: '',
      GITHUB_STEP_SUMMARY: '',
      [SEND_ERRORS_ENV_VAR]: '1',
    },
  });
  const interrupt = (): void => interruptRun(child);
  signal.addEventListener('abort', interrupt);
  if (signal.aborted) interrupt();
  const errors: HarnessErrorRecord[] = [];
  child.on('message', (message) => {
    if (isRunError(message)) errors.push(message);
    else if (isHeartbeat(message) && typeof message.violation === 'string')
      onViolation?.(escapeToOneLine(message.violation));
  });
  let stdout = '';
  child.stdout?.setEncoding('utf8').on('data', (chunk: string) => (stdout += chunk));
  const { exit, directory, overdue } = await superviseRun(child);
  signal.removeEventListener('abort', interrupt);
  // An interrupted run reports a fault that it could not heal as an error.
  const error = explainFirstError({ errors });
  return {
    exit: overdue === undefined ? exit : toOverdueExit(toKnownExitCode(exit)),
    directory,
    overdue: overdue && error ? { ...overdue, sentence: `${overdue.sentence}; ${error}` } : overdue,
    result: parseJsonOutput(stdout) as Result | undefined,
    errors,
    seconds: (performance.now() - startMs) / 1e3,
  };
}

/** A killed run prints no result, but may have saved a violation. */
export function findRunDirectory(run: ChildRunResult): string | undefined {
  const isKilled = run.exit === null || run.overdue !== undefined;
  return run.result?.directory ?? (isKilled ? run.directory : undefined);
}

/** Returns the code and the first line of a child's first error, if it reported one. */
export function describeFirstError({
  errors: [first],
}: Pick<ChildRunResult, 'errors'>): string | undefined {
  if (first === undefined) return undefined;
  const [headline = ''] = first.what.split('\n');
  return `${first.code}  ${escapeToOneLine(headline)}`;
}

/** The user never sees the output of a child, so its error must include the cause, such as the last line of a node's log. */
export function explainFirstError(run: Pick<ChildRunResult, 'errors'>): string | undefined {
  const [first, ...further] = run.errors[0]?.why.split('\n') ?? [];
  if (first === undefined) return undefined;
  const cause = [first, ...(first.endsWith(':') ? further.map((line) => line.trim()) : [])];
  return `${describeFirstError(run)}: ${escapeToOneLine(cause.join(' '))}`;
}

/** A target file runs in the child and may send messages of its own. */
function isRunError(message: unknown): message is HarnessErrorRecord {
  const { code, what } = (message ?? {}) as Partial<HarnessErrorRecord>;
  return typeof code === 'string' && typeof what === 'string';
}

/** Parses the last JSON line, because a target file may print to standard output before it. */
function parseJsonOutput(stdout: string): unknown {
  try {
    return JSON.parse(
      stdout.split('\n').findLast((line) => line.startsWith('{"schema":')) ?? stdout,
    );
  } catch {
    return undefined;
  }
}
