import { type ChildProcess, spawn } from 'node:child_process';
import { accessSync, appendFileSync, constants } from 'node:fs';
import { Writable } from 'node:stream';
import { assert } from '../../lib/assert.ts';
import { errorMessage } from '../../lib/text.ts';

/** The maximum amount of a script's output that is recorded. */
export const OUTPUT_BYTES_MAX: number = 64 * 1024;
/** Output may still be in the pipe after the script has exited. */
const OUTPUT_DRAIN_TIMEOUT_MS = 200;
/** Waits for a line on descriptor 3 and then execs the script. Exits if the descriptor closes. */
const WAIT_THEN_EXEC_SCRIPT = 'read -r _ <&3 && exec "$0" "$@" 3<&-';

export interface ScriptRequest {
  readonly script: string;
  /** `['start', '4711']` or `['heal']`. */
  readonly args: readonly string[];
  /** Variables to add to this process's environment. */
  readonly env: Readonly<Record<string, string>>;
  /** The timeout after which the script's process group is killed. */
  readonly limitMs: number;
  /** The file that records each call's time, arguments, exit status and output. */
  readonly logFile: string;
  /**
   * Reports the process group to another process. The script starts only after this resolves, so it
   * never runs without a process that could kill it.
   */
  readonly announce?: (pid: number) => Promise<void>;
}

export interface ScriptResult {
  /** Null when the script was killed by a signal or did not start. */
  readonly code: number | null;
  readonly signal: string | null;
  /** True when the process group was killed because of the timeout. */
  readonly isTimedOut: boolean;
  /** The reason that the script could not be started. */
  readonly spawnError?: string;
  /** Interleaved stdout and stderr, up to `OUTPUT_BYTES_MAX`. */
  readonly output: string;
}

export interface RunningScript {
  /** The pid and process group id, or undefined when the script did not start. */
  readonly pid: number | undefined;
  readonly ended: Promise<ScriptResult>;
  /** Sends SIGKILL to the script's whole process group. */
  kill(): void;
}

/** Starts a script in its own process group. Never throws. */
export function startScriptSafely(request: ScriptRequest): RunningScript {
  try {
    return spawnScript(request);
  } catch (error) {
    // `spawn` throws some system errors and emits others as events.
    const spawnError = errorMessage(error);
    const end = { code: null, signal: null, isTimedOut: false, spawnError, output: '' };
    logCall(request, end);
    return { pid: undefined, ended: Promise.resolve(end), kill: () => {} };
  }
}

function spawnScript(request: ScriptRequest): RunningScript {
  const { script, args, env, limitMs, announce = async () => {} } = request;
  accessSync(script, constants.X_OK);
  const child = spawn('/bin/sh', ['-c', WAIT_THEN_EXEC_SCRIPT, script, ...args], {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    env: { ...process.env, ...env },
  });
  const { pid, stdout, stderr } = child;
  let output = Buffer.alloc(0);
  for (const stream of [stdout, stderr]) {
    stream?.on('data', (chunk: Buffer) => {
      const leftBytes = OUTPUT_BYTES_MAX - output.length;
      if (leftBytes > 0) output = Buffer.concat([output, chunk.subarray(0, leftBytes)]);
    });
  }
  if (pid !== undefined) void announce(pid).then(() => signalScriptToStart(child));
  let isTimedOut = false;
  const timer = setTimeout(() => {
    isTimedOut = true;
    killGroup(pid);
  }, limitMs);
  const ended = waitForExit(child).then((end): ScriptResult => {
    clearTimeout(timer);
    // Background processes may hold the pipes open, which must not keep this process alive.
    for (const stream of [stdout, stderr]) {
      if (stream && 'unref' in stream && typeof stream.unref === 'function') stream.unref();
    }
    const result = { ...end, isTimedOut, output: output.toString('utf8') };
    logCall(request, result);
    return result;
  });
  return { pid, ended, kill: () => killGroup(pid) };
}

function signalScriptToStart({ stdio }: ChildProcess): void {
  const gate = stdio[3];
  assert(gate instanceof Writable, 'descriptor 3 is not a pipe');
  gate.on('error', () => {}); // The shell was killed before the script started.
  gate.end('\n');
}

async function waitForExit(
  child: ChildProcess,
): Promise<Pick<ScriptResult, 'code' | 'signal' | 'spawnError'>> {
  const { promise, resolve } = Promise.withResolvers<Pick<ScriptResult, 'code' | 'signal'>>();
  const closed = new Promise<void>((done) => child.once('close', () => done()));
  child.once('exit', (code, signal) => resolve({ code, signal }));
  const failed = new Promise<string>((done) => {
    child.once('error', (error) => done(error.message));
  });
  if (child.pid === undefined) return { code: null, signal: null, spawnError: await failed };
  const end = await promise;
  // `close` alone is not enough: it does not fire while a background process holds the pipes.
  const drained = new Promise<void>((done) => setTimeout(done, OUTPUT_DRAIN_TIMEOUT_MS));
  await Promise.race([closed, drained]);
  return end;
}

/** Sends SIGKILL to a process group, if it still exists. */
export function killGroup(pid: number | undefined): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // The group no longer exists.
  }
}

/** Returns whether a process group still has members. Until it is empty, its id is not reused. */
export function isGroupAlive(pid: number): boolean {
  try {
    process.kill(-pid, 0);
    return true;
  } catch {
    return false;
  }
}

/** Appends a call to the log. Write errors are ignored, because they must not prevent a heal. */
function logCall({ script, args, logFile }: ScriptRequest, end: ScriptResult): void {
  const { output } = end;
  const tail = output === '' || output.endsWith('\n') ? '' : '\n';
  const line = `${new Date().toISOString()} ${script} ${args.join(' ')}: ${formatScriptResult(end)}\n`;
  try {
    appendFileSync(logFile, `${line}${output}${tail}`);
  } catch {
    // The disk is full, or the run directory was deleted.
  }
}

/** Formats a script's exit status, for example `exit 3`. */
export function formatScriptResult({ code, signal, isTimedOut, spawnError }: ScriptResult): string {
  if (spawnError !== undefined) return `did not start: ${spawnError}`;
  if (isTimedOut) return 'killed after the timeout';
  return signal === null ? `exit ${code}` : `killed by ${signal}`;
}
