import { setImmediate as immediate, setTimeout as timeout } from 'node:timers/promises';
import type { Clock } from '../../contracts/clock.ts';

/** After this many event loop turns without a sleeper, the work must be waiting for file I/O. */
const IDLE_EVENT_LOOP_TURNS_MAX = 20_000;
/** The milliseconds to wait for file I/O before the work counts as stuck. A busy disk is slow. */
const FILE_IO_WAIT_MS_MAX = 60_000;

interface SleepingTask {
  readonly untilNs: number;
  readonly wake: () => void;
}

/** A clock for tests. It stands still until all tasks wait, then jumps to the next wake-up time. */
export class SimulatedClock implements Clock {
  #nowNs = 0;
  /** Ordered by wake-up time, and by arrival for equal times. */
  readonly #sleepers: SleepingTask[] = [];

  now(): number {
    return this.#nowNs;
  }

  async sleep(ns: number, signal?: AbortSignal): Promise<void> {
    if (ns <= 0 || signal?.aborted === true) return;
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        signal?.removeEventListener('abort', abort);
        resolve();
      };
      const sleeper = { untilNs: this.#nowNs + ns, wake };
      const abort = (): void => {
        this.#sleepers.splice(this.#sleepers.indexOf(sleeper), 1);
        resolve();
      };
      signal?.addEventListener('abort', abort, { once: true });
      const after = this.#sleepers.findIndex((one) => one.untilNs > sleeper.untilNs);
      this.#sleepers.splice(after < 0 ? this.#sleepers.length : after, 0, sleeper);
    });
  }

  /** Advances the clock until `work` settles. */
  async drive<T>(work: Promise<T>): Promise<T> {
    const state = { isDone: false };
    const end = (): void => {
      state.isDone = true;
    };
    work.then(end, end);
    for (let idle = 0; idle < IDLE_EVENT_LOOP_TURNS_MAX + FILE_IO_WAIT_MS_MAX; idle++) {
      await (idle < IDLE_EVENT_LOOP_TURNS_MAX ? immediate() : timeout(1));
      if (state.isDone) return work;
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
