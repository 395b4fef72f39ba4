/** The exit codes of `gong`. */
export const EXIT = {
  pass: 0,
  /** The verdict is invalid, or the probes contradict the protocol that the target declares. */
  violation: 1,
  /** A budget ran out before the verdict was known. */
  unknown: 2,
  thresholdBroken: 3,
  regression: 4,
  provedNothing: 5,
  /** A node exited unexpectedly after it had become ready. */
  nodeCrashed: 6,
  /** Invalid usage, configuration or input. */
  usage: 64,
  /** A bug in Gong. */
  bug: 70,
  infrastructure: 75,
  interrupted: 130,
  terminated: 143,
} as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT];

/** The precedence of exit codes when several apply. No code masks a violation. */
const EXIT_CODE_PRECEDENCE: readonly ExitCode[] = [
  EXIT.violation,
  EXIT.nodeCrashed,
  EXIT.bug,
  EXIT.interrupted,
  EXIT.terminated,
  EXIT.infrastructure,
  EXIT.usage,
  EXIT.provedNothing,
  EXIT.unknown,
  EXIT.thresholdBroken,
  EXIT.regression,
  EXIT.pass,
];

/** Returns the exit code with the highest precedence. */
export function worstExit(codes: readonly ExitCode[]): ExitCode {
  return EXIT_CODE_PRECEDENCE.find((code) => codes.includes(code)) ?? EXIT.pass;
}

/** Maps the exit code of a Gong child process (null if it was killed) to a known exit code. */
export function toKnownExitCode(code: number | null): ExitCode {
  return Object.values(EXIT).find((known) => known === code) ?? EXIT.infrastructure;
}

/** The abort reason that gives the exit code 143. Any other reason gives 130. */
export const TERMINATED: Error = new DOMException('This operation was aborted', 'AbortError');

/** Returns the exit code that an abort causes, or undefined without one. */
export function interruptExit({ aborted, reason }: AbortSignal): ExitCode | undefined {
  if (!aborted) return undefined;
  return reason === TERMINATED ? EXIT.terminated : EXIT.interrupted;
}
