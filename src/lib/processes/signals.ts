import { EXIT, type ExitCode } from '../exit-codes.ts';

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
 *
 * @param consequence - tells the user what happens after the first signal
 * @param print - prints that message, for callers that manage the terminal
 */
export function installShutdownHandlers(
  consequence: string,
  print: (text: string) => void = (text) => void process.stderr.write(text),
): ShutdownSignalHandle {
  const controller = new AbortController();
  let exit: ExitCode | undefined;
  let firstAt = 0;
  const listen =
    (code: ExitCode): (() => void) =>
    () => {
      const now = performance.now();
      if (exit === undefined) {
        exit = code;
        firstAt = now;
        print(`\ninterrupted: ${consequence}\n`);
        controller.abort();
      } else if (now - firstAt > DUPLICATE_SIGNAL_WINDOW_MS) process.exit(exit);
    };
  const listeners = new Map<NodeJS.Signals, () => void>([
    ['SIGINT', listen(EXIT.interrupted)],
    ['SIGTERM', listen(EXIT.terminated)],
    ['SIGHUP', listen(EXIT.terminated)],
  ]);
  for (const [name, listener] of listeners) process.on(name, listener);
  return {
    signal: controller.signal,
    get exit() {
      return exit;
    },
    [Symbol.dispose]() {
      for (const [name, listener] of listeners) process.off(name, listener);
    },
  };
}

/** Returns a view of `signals` whose disposal leaves the handlers installed. */
export function nonDisposingSignals(signals: ShutdownSignalHandle): ShutdownSignalHandle {
  return {
    signal: signals.signal,
    get exit() {
      return signals.exit;
    },
    [Symbol.dispose]() {},
  };
}
