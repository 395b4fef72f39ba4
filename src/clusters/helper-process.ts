import { type ChildProcess, type Serializable, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';

/** A program of Gong that cleans up when its IPC channel closes. */
export interface HelperCommand {
  /** The path of the program, and its arguments. */
  readonly args: readonly string[];
  /** Receives standard output and error. */
  readonly logFile: string;
  readonly env?: NodeJS.ProcessEnv | undefined;
}

/** The part of `ChildProcess` that the client of a helper needs. */
export interface HelperProcess {
  readonly pid?: number | undefined;
  readonly connected: boolean;
  on(event: 'message', listener: (message: unknown) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'exit', listener: (code: number | null, signal: string | null) => void): unknown;
  once(event: 'disconnect', listener: () => void): unknown;
  send(message: Serializable, callback: () => void): boolean;
  kill(signal: 'SIGKILL'): boolean;
}

export function spawnHelper({ args, logFile, env }: HelperCommand): ChildProcess {
  const log = openSync(logFile, 'a');
  try {
    // A detached session keeps Ctrl-C from reaching the helper and its children.
    return spawn(process.execPath, args, {
      env,
      detached: true,
      stdio: ['ignore', log, log, 'ipc'],
    });
  } finally {
    closeSync(log);
  }
}
