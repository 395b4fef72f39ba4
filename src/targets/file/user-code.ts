import { AsyncLocalStorage } from 'node:async_hooks';
import { addAbortListener } from 'node:events';
import { runInModuleScope } from '../../lib/modules/module-scope.ts';
import { UserError } from '../../lib/user-error.ts';
import { formatError } from './error-text.ts';

/** How far a probe or admin request may overrun its timeout before it is abandoned. */
export const TIMEOUT_GRACE_MS = 250;

/** Thrown when a target file's code does not finish in time. */
export class UserCodeTimeoutError extends Error {
  override readonly name = 'TimeoutError';
}

/** The time in which the limits of a file's code run. */
export interface UserCodeTimers {
  nowMs(): number;
  /** Returns a function that cancels the call. */
  schedule(act: () => void, delayMs: number): () => void;
}

const SYSTEM_TIMERS: UserCodeTimers = {
  nowMs: () => performance.now(),
  schedule(act, delayMs) {
    const timer = setTimeout(act, delayMs);
    return () => clearTimeout(timer);
  },
};

/** Identifies the target file whose code is running, including its timers and callbacks. */
const currentUserCode = new AsyncLocalStorage<UserCodeBoundary>();

/**
 * An error boundary around a target file's code. That code may throw, hang, leave errors uncaught
 * or exit the process, and none of this may look like a bug in Gong or in the store.
 */
export class UserCodeBoundary {
  /** The path as the user passed it. */
  readonly file: string;
  readonly timers: UserCodeTimers;
  readonly #moduleScope: string | undefined;
  /** The first uncaught error, which is rethrown by the next probe or operation. */
  #uncaughtError: UserError | undefined;
  readonly #diversions = new Set<UserCodeBoundary>();

  constructor(file: string, moduleScope?: string, timers: UserCodeTimers = SYSTEM_TIMERS) {
    this.timers = timers;
    this.#moduleScope = moduleScope;
    this.file = file;
  }

  get uncaughtError(): UserError | undefined {
    return this.#uncaughtError;
  }

  rethrowUncaughtError(): void {
    if (this.#uncaughtError !== undefined) throw this.#uncaughtError;
  }

  run<T>(act: () => T): T {
    return currentUserCode.run(this, runInModuleScope<T>, this.#moduleScope, act);
  }

  /**
   * Runs `act` with a timeout. A result that arrives later is ignored.
   *
   * @param excusedMs - returns the time since the call that does not count, because Gong blocked `act`
   * @throws UserCodeTimeoutError after `limitMs` or an abort, or the error that `act` throws
   */
  async runWithTimeout<T>(
    limitMs: number,
    act: () => T | Promise<T>,
    signal?: AbortSignal,
    excusedMs?: () => number,
  ): Promise<T> {
    const limit = Promise.withResolvers<never>();
    let grantedMs = 0;
    const expire = (): void => {
      const moreMs = (excusedMs?.() ?? 0) - grantedMs;
      grantedMs += moreMs;
      if (moreMs > 0) cancel = this.timers.schedule(expire, moreMs);
      else limit.reject(new UserCodeTimeoutError(`timed out after ${Math.round(limitMs)} ms`));
    };
    // The timer also keeps the process alive while `act` waits forever.
    let cancel = this.timers.schedule(expire, limitMs);
    using _listener =
      signal &&
      addAbortListener(signal, () => limit.reject(new UserCodeTimeoutError('interrupted')));
    try {
      const acting = this.run(async () => act());
      return await Promise.race([acting, limit.promise]);
    } finally {
      cancel();
    }
  }

  /**
   * Returns a boundary for input that the file may not expect. Until `end`, it also takes the
   * uncaught errors of this boundary, because the file's clients may share connections.
   */
  divertErrors(): { readonly boundary: UserCodeBoundary; readonly end: () => void } {
    const boundary = new UserCodeBoundary(this.file, this.#moduleScope, this.timers);
    this.#diversions.add(boundary);
    return { boundary, end: () => void this.#diversions.delete(boundary) };
  }

  recordUncaught(error: unknown): void {
    for (const boundary of this.#diversions) boundary.recordUncaught(error);
    if (this.#diversions.size > 0) return;
    this.#uncaughtError ??= new UserError({
      kind: 'usage',
      code: 'GONG-E146',
      what: `uncaught error in ${this.file}: ${formatError(error)}`,
      why: "the file's code started an operation that failed, and did not await it or handle its errors",
      fix: "await every promise, and add .on('error', …) to every socket and emitter",
      cause: error,
    });
  }
}

/** Records an uncaught error if a target file's code caused it, and returns whether it did. */
export function recordUncaughtUserCodeError(error: unknown): boolean {
  const code = currentUserCode.getStore();
  code?.recordUncaught(error);
  return code !== undefined;
}

/** Call this in an exit handler. Returns an error if a target file's code caused the exit. */
export function userCodeExitError(): UserError | undefined {
  const code = currentUserCode.getStore();
  if (code === undefined) return undefined;
  return new UserError({
    kind: 'usage',
    code: 'GONG-E156',
    what: `${code.file} exited the process`,
    why: "the file's code, or a library that it uses, called process.exit",
    fix: 'throw an error instead, so that Gong can heal faults and check the recorded history',
  });
}

/** Calls a synchronous function of the target file. @throws UserError (`usage`, GONG-E144) */
export function callUserFunction<T>(code: UserCodeBoundary, member: string, act: () => T): T {
  try {
    return code.run(act);
  } catch (error) {
    throw targetFileError(code, `${member} threw: ${formatError(error)}`, error);
  }
}

export function targetFileError(code: UserCodeBoundary, what: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E144',
    what: `${code.file}: ${what}`,
    why: 'Gong cannot continue without a valid return value',
    fix: 'correct the function in the target file; see docs/guides/own-store.md',
    cause,
  });
}
