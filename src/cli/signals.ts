import type { ChildProcess } from 'node:child_process';
import { type ExitCode, TERMINATED, interruptExit } from '../lib/exit-codes.ts';

const SHUTDOWN_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** A terminal may deliver Ctrl-C twice, so a second signal within this time is ignored. */
const DUPLICATE_SIGNAL_WINDOW_MS = 1000;

export interface ShutdownSignalHandle extends Disposable {
  /** Aborted by the first signal. */
  readonly signal: AbortSignal;
  /** The exit code to use, once a signal has arrived. */
  readonly exit: ExitCode | undefined;
}

/**
 * Handles SIGINT, SIGTERM and SIGHUP. The first signal requests a graceful shutdown. Another, a
 * second or more later, exits immediately; a local cluster's watchdog then stops the nodes.
 */
export function abortOnSignals(controller: AbortController, onFirst: () => void): Disposable {
  const handlers = new DisposableStack();
  let firstAt = 0;
  for (const name of SHUTDOWN_SIGNALS) {
    const listener = (): void => {
      const [now, exit] = [performance.now(), interruptExit(controller.signal)];
      if (exit === undefined) {
        firstAt = now;
        onFirst();
        controller.abort(name === 'SIGINT' ? undefined : TERMINATED);
      } else if (now - firstAt > DUPLICATE_SIGNAL_WINDOW_MS) process.exit(exit);
    };
    process.on(name, listener);
    handlers.defer(() => process.off(name, listener));
  }
  return handlers;
}

/** @param consequence - tells the user what happens after the first signal */
export function installShutdownHandlers(consequence: string): ShutdownSignalHandle {
  const controller = new AbortController();
  const note = `\ninterrupted: ${consequence}\n`;
  const handlers = abortOnSignals(controller, () => process.stderr.write(note));
  return {
    signal: controller.signal,
    get exit() {
      return interruptExit(controller.signal);
    },
    [Symbol.dispose]: () => handlers[Symbol.dispose](),
  };
}

/** Ctrl-C in a terminal then reaches the child twice, which it treats as one signal. */
export function forwardSignals(child: ChildProcess): void {
  for (const name of SHUTDOWN_SIGNALS) process.on(name, () => child.kill(name));
}
