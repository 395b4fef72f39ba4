/**
 * The kernel discards an ignored signal, unless the process is traced. Such a signal would then fail
 * calls like `epoll_wait` with EINTR (ptrace(2), "Signal injection and suppression").
 */
import { readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { Memory, Registers } from './ptrace.ts';

const { SIGCHLD, SIGCONT, SIGURG, SIGWINCH } = constants.signals;
const IGNORED_BY_DEFAULT: readonly number[] = [SIGCHLD, SIGCONT, SIGURG, SIGWINCH];
const RESULTS = { interrupted: -4n, again: -11n, entered: -38n, restartUnlessHandled: -514n };
/** This call releases its descriptor even if it is interrupted. */
const CLOSE = 3n;

interface Timeout {
  /** The argument, which points to a `timespec` unless it holds milliseconds. */
  readonly position: number;
  readonly isMs?: true;
  readonly result: bigint;
}

const TIMEOUTS: ReadonlyMap<bigint, Timeout> = new Map<bigint, Timeout>([
  [232n, { position: 3, isMs: true, result: 0n }], // epoll_wait
  [281n, { position: 3, isMs: true, result: 0n }], // epoll_pwait
  [441n, { position: 3, result: 0n }], // epoll_pwait2
  [208n, { position: 4, result: 0n }], // io_getevents
  [128n, { position: 2, result: RESULTS.again }], // rt_sigtimedwait
  [220n, { position: 3, result: RESULTS.again }], // semtimedop
]);

/** Restarts the calls of one thread that only the tracing has interrupted. */
export class InterruptedCall {
  readonly #thread: number;
  #firstRestartMs: number | undefined;

  constructor(thread: number) {
    this.#thread = thread;
  }

  /** Whether the tracer must report the boundaries of the thread's calls. */
  get isRestarted(): boolean {
    return this.#firstRestartMs !== undefined;
  }

  /** Must be called before the signal is delivered. */
  handleSignal(signal: number): void {
    const registers = new Registers(this.#thread);
    const [call, sinceMs] = [registers.get('call'), this.#firstRestartMs ?? performance.now()];
    this.#firstRestartMs = undefined;
    if (call < 0n || call === CLOSE || registers.get('result') !== RESULTS.interrupted) return;
    if (!this.#ignores(signal)) return;
    // Each restart begins with the full timeout, so frequent signals could postpone its end for ever.
    const timeout = TIMEOUTS.get(call);
    if (timeout && performance.now() - sinceMs >= this.#readTimeoutMs(registers, timeout))
      return registers.set('result', timeout.result).store();
    this.#firstRestartMs = sinceMs;
    registers.set('result', RESULTS.restartUnlessHandled).store();
  }

  handleCallBoundary(): void {
    if (!this.isRestarted) return;
    const result = new Registers(this.#thread).get('result');
    if (result !== RESULTS.entered && result !== RESULTS.interrupted)
      this.#firstRestartMs = undefined;
  }

  #ignores(signal: number): boolean {
    const status = readFileSync(`/proc/${this.#thread}/status`, 'utf8');
    const isIn = (mask: RegExp): boolean =>
      ((BigInt(`0x${mask.exec(status)?.[1] ?? 0}`) >> BigInt(signal - 1)) & 1n) === 1n;
    return (
      isIn(/^SigIgn:\s+(\w+)/m) ||
      (IGNORED_BY_DEFAULT.includes(signal) && !isIn(/^SigCgt:\s+(\w+)/m))
    );
  }

  #readTimeoutMs(registers: Registers, { position, isMs }: Timeout): number {
    const argument = registers.get(position);
    if (isMs)
      return BigInt.asIntN(32, argument) < 0n ? Infinity : Number(BigInt.asIntN(32, argument));
    using memory = new Memory(this.#thread);
    const [seconds = Infinity, ns = 0] = memory.readWords(argument, 2)?.map(Number) ?? [];
    return seconds * 1e3 + ns / 1e6;
  }
}
