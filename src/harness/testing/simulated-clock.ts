import { setImmediate as immediate, setTimeout as timeout } from 'node:timers/promises';
import type { Clock } from '../../contracts/clock.ts';

/** After this many event loop turns without a sleeper, the work must be waiting for file I/O. */
const IDLE_EVENT_LOOP_TURNS_MAX = 20_000;
/** The milliseconds to wait for file I/O before the work counts as stuck. A busy disk is slow. */
const FILE_IO_WAIT_MS_MAX = 60_000;
/** After this many turns, the wait for pending work no longer occupies a core. */
const BUSY_TURNS_MAX = 30;

/** The names by which Node lists pending immediates and file operations. It does not list `readFile`. */
const PENDING_WORK_PATTERN = /^(?:Immediate|FSReq|FileHandle|CloseReq)/;

interface SleepingTask {
  readonly untilNs: number;
  readonly wake: () => void;
}

/** A clock for tests. It stands still until all tasks wait, then jumps to the next wake-up time. */
export class SimulatedClock implements Clock {
  #nowNs = 0;
  #holds = 0;
  /** Ordered by wake-up time, and by arrival for equal times. */
  readonly #sleepers: SleepingTask[] = [];

  now(): number {
    return this.#nowNs;
  }

  async sleep(ns: number, signal?: AbortSignal): Promise<void> {
    if (ns <= 0 || signal?.aborted === true) return;
    await new Promise<void>((resolve) => {
      const cancel = this.schedule(() => {
        signal?.removeEventListener('abort', abort);
        resolve();
      }, ns);
      const abort = (): void => {
        cancel();
        resolve();
      };
      signal?.addEventListener('abort', abort, { once: true });
    });
  }

  /** Returns a function that cancels the call. */
  schedule(wake: () => void, delayNs: number): () => void {
    const sleeper = { untilNs: this.#nowNs + delayNs, wake };
    const after = this.#sleepers.findIndex((one) => one.untilNs > sleeper.untilNs);
    this.#sleepers.splice(after < 0 ? this.#sleepers.length : after, 0, sleeper);
    return () => {
      const at = this.#sleepers.indexOf(sleeper);
      if (at >= 0) this.#sleepers.splice(at, 1);
    };
  }

  /** @param work - must not sleep on this clock */
  async standStillDuring(work: Promise<void>): Promise<void> {
    this.#holds++;
    await work.finally(() => this.#holds--);
  }

  /**
   * Advances the clock until `work` settles.
   *
   * @param isRepeatable - if true, the clock also stands still during the listed file operations and immediates
   *   of the whole thread, so that their speed cannot change a history. No other clock may be driven then
   */
  async drive<T>(
    work: Promise<T>,
    { isRepeatable = false }: { isRepeatable?: boolean } = {},
  ): Promise<T> {
    const state = { isDone: false };
    const end = (): void => {
      state.isDone = true;
    };
    work.then(end, end);
    const turnsMax = isRepeatable ? BUSY_TURNS_MAX : IDLE_EVENT_LOOP_TURNS_MAX;
    for (let idle = 0; idle < turnsMax + FILE_IO_WAIT_MS_MAX; idle++) {
      await (idle < turnsMax ? immediate() : timeout(1));
      if (state.isDone) return work;
      if (this.#holds > 0 || (isRepeatable && hasPendingWork())) continue;
      const next = this.#sleepers.shift();
      if (next === undefined) continue;
      idle = 0;
      this.#nowNs = next.untilNs;
      next.wake();
    }
    throw new Error(
      'deadlock: the work is pending, but nothing is sleeping on the simulated clock',
    );
  }
}

function hasPendingWork(): boolean {
  return process.getActiveResourcesInfo().some((name) => PENDING_WORK_PATTERN.test(name));
}
