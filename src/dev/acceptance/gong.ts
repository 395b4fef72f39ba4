import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { EXIT } from '../../lib/exit-codes.ts';
import { Inconclusive, unexpectedExit } from './inconclusive.ts';
import { createTaggedEnv } from './processes.ts';

export const ROOT: string = path.resolve(import.meta.dirname, '../../..');
export const GONG_PROGRAM: string = path.join(ROOT, 'src/cli/gong.mjs');

/**
 * Limits a run that shares the machine with others; a closed loop would use all CPUs. At this rate,
 * operations overlap only if a fault delays them, or with `--threshold` or `--schedule`.
 */
export const LOW_RATE_FLAGS: readonly string[] = ['--rate', '100/s'];

/** Like `LOW_RATE_FLAGS`, for the reference node. Slow writes overlap even without a fault. */
export const LOW_RATE_RAFT_FLAGS: readonly string[] = [
  ...LOW_RATE_FLAGS,
  '--set',
  'raft.batchDelay=30ms',
];

/** The environment of a scenario that needs the sources, also where `GONG_USE_DIST` is set. */
export const RUN_FROM_SOURCE_ENV: NodeJS.ProcessEnv = { GONG_USE_DIST: '0' };

const OUTPUT_CHARACTERS_MAX = 20_000;

export interface ProcessResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
  readonly seconds: number;
}

export interface StartedProcess {
  readonly child: ChildProcess;
  readonly ended: Promise<ProcessResult>;
  /** Returns the standard error of the process so far. */
  readonly stderrSoFar: () => string;
}

export interface StartOptions {
  readonly id: string;
  readonly command?: string;
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** The expected exit code. With any other code, `ended` rejects with `unexpectedExit`. */
  readonly exit?: number;
}

let usesOwnSessions = false;

/**
 * Gives each later program its own session. Linux shares CPU time among sessions, and each node has
 * one, so the harnesses of concurrent scenarios would starve in a common session. Ctrl-C then no
 * longer reaches the programs, so the caller must have a reaper.
 */
export function useOwnSessions(): void {
  usesOwnSessions = true;
}

/** Starts a program. All of its processes carry `id` in their environment. */
export function startProcess(args: readonly string[], options: StartOptions): StartedProcess {
  const began = performance.now();
  const child = spawn(options.command ?? process.execPath, args, {
    cwd: options.cwd ?? ROOT,
    env: { ...createTaggedEnv(options.id), ...options.env },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: usesOwnSessions,
  });
  let stdout = '';
  let stderr = '';
  child.stdout?.on('data', (chunk) => (stdout += String(chunk)));
  child.stderr?.on('data', (chunk) => (stderr += String(chunk)));
  const ended = once(child, 'close').then((): ProcessResult => {
    const code = child.exitCode;
    const result = { code, stdout, stderr, seconds: (performance.now() - began) / 1000 };
    if (options.exit === undefined || code === options.exit) return result;
    const error = unexpectedExit(
      code,
      `${args.join(' ')}: expected exit ${options.exit}, got ${formatProcessResult(result)}`,
    );
    // The scenario may await this later, or never if it ends as inconclusive and its processes are
    // stopped. An unhandled rejection would turn that into a failure.
    if (error instanceof Inconclusive || code === EXIT.interrupted) ended.catch(() => {});
    throw error;
  });
  return { child, ended, stderrSoFar: () => stderr };
}

/** Runs `gong` and waits for its exit. */
export async function gong(args: readonly string[], options: StartOptions): Promise<ProcessResult> {
  return startProcess([GONG_PROGRAM, ...args], options).ended;
}

/** Runs a script as in a user's fresh shell, and throws unless the script exits with 0. */
export async function runShellScript(
  script: string,
  cwd: string,
  id: string,
  env: NodeJS.ProcessEnv = {},
): Promise<ProcessResult> {
  const options = {
    id,
    command: 'bash',
    cwd,
    env: { PATH: readPathWithoutProjectBins(), ...env },
    exit: 0,
  };
  return startProcess(['-c', script], options).ended;
}

/** Formats the exit code and the output. Of the JSON result of a run, it shows only the failed gates. */
export function formatProcessResult({ code, stderr, stdout }: ProcessResult): string {
  const gates =
    stdout.startsWith('{') && stdout.includes('"gateFailures"') && formatGateFailures(stdout);
  return `exit ${code}\n${stderr}\n${gates || stdout.slice(0, OUTPUT_CHARACTERS_MAX)}`;
}

/** Returns whether the output of `--json` has a result, and not only an error. */
export function hasJsonResult(stdout: string): boolean {
  return stdout !== '' && !/^\{"schema":1,"exit":\d+,"error":/.test(stdout);
}

/** Throws if a command with `--json` has no result, or reports a bug in Gong. */
export function requireJsonResult(ended: ProcessResult): void {
  if (!hasJsonResult(ended.stdout) || ended.code === EXIT.bug)
    throw unexpectedExit(ended.code, formatProcessResult(ended));
}

/** Parses a JSON Lines file without Gong's own reader. */
export function readJsonLines(file: string): readonly unknown[] {
  const lines = readFileSync(file, 'utf8').split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}

/** Extracts the messages of the failed gates from a JSON result, which is too long to print. */
export function formatGateFailures(json: string): string {
  if (json === '') return '';
  const { gateFailures = [] }: { gateFailures?: readonly { sentence: string }[] } =
    JSON.parse(json);
  return gateFailures.map(({ sentence }) => sentence).join('\n');
}

/** Returns PATH without the project's own programs, as a fresh shell has it. */
export function readPathWithoutProjectBins(): string {
  const parts = (process.env['PATH'] ?? '').split(path.delimiter);
  return parts.filter((part) => !part.includes('node_modules')).join(path.delimiter);
}

/**
 * Finds the system's Node if it is too old for Gong's sources, so that `gong.mjs` must switch to
 * the pinned runtime.
 */
export function findOutdatedNodeJs(): string | undefined {
  for (const folder of readPathWithoutProjectBins().split(path.delimiter)) {
    const candidate = path.join(folder, 'node');
    const { status, stdout } = spawnSync(candidate, ['--version'], { encoding: 'utf8' });
    if (status === 0) return Number(/^v(\d+)/.exec(stdout)?.[1]) < 26 ? candidate : undefined;
  }
  return undefined;
}

/** The reaper finds the temporary directories of this process by their prefix. */
export const TEMP_DIRECTORY_PREFIX: string = path.join(tmpdir(), `gong-dev-${process.pid}-`);

/** Creates a directory that is removed on disposal, or after the last scenario. */
export function createTempDirectory(): Promise<{ readonly path: string } & AsyncDisposable> {
  return mkdtempDisposable(TEMP_DIRECTORY_PREFIX);
}
