import type { ScriptResult } from './script-call.ts';

/** IPC messages between Gong and the watchdog for fault scripts. */

/** Passed as JSON on the command line, so that the watchdog can heal without any message. */
export interface WatchdogOptions {
  /** The absolute paths of the scripts whose `heal` is called if Gong dies. */
  readonly scripts: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly limitMs: number;
  readonly logFile: string;
}

export type WatchdogRequest =
  | {
      readonly type: 'call';
      readonly id: number;
      readonly script: string;
      readonly args: readonly string[];
    }
  /** Kills the running script. Its call gets a normal `ended` response. */
  | { readonly type: 'kill' }
  /** All faults are healed. The watchdog kills the scripts' background processes and exits. */
  | { readonly type: 'release' };

export type WatchdogResponse =
  | { readonly type: 'ready' }
  /** Sent before the script starts, so that Gong can kill it if the watchdog dies. */
  | { readonly type: 'called'; readonly id: number; readonly pid: number }
  | { readonly type: 'ended'; readonly id: number; readonly end: ScriptResult };
