import type { EngineName } from '../../../checker/index.ts';
import { SECOND } from '../../lib/duration.ts';
import { Thread, ThreadLostError } from '../../lib/threads/thread.ts';
import { IDLE, sharedClockNs, type PoolTask, type PoolThread } from './pool-messages.ts';
import type { Proved } from './prove.ts';
import type { SharedHistory } from './shared-history.ts';

const PROGRAM = new URL('./pool-thread.ts', import.meta.url);
/** Enough for the heap of a thread: most memory of the search lies outside of it. */
const HEAP_MEBIBYTES_MAX = 512;
/** A thread counts as stuck so long after the end of its time, or after an interruption. */
const PATIENCE_NS = 30 * SECOND;
const PATIENCE_INTERRUPTED_NS = SECOND;

export interface PoolOptions {
  readonly history: SharedHistory;
  /** Name of a model. */
  readonly model: string;
  /** How many threads to start. */
  readonly threads: number;
  readonly engine?: EngineName | undefined;
  readonly isVerified?: boolean | undefined;
  readonly explainNs?: number | undefined;
  readonly onProved: (key: number, proved: Proved) => void;
  /** Program of the threads. Tests replace it. */
  readonly program?: URL | undefined;
  /** Limit for the heap of each thread. Default 512. */
  readonly heapMebibytesMax?: number | undefined;
  /**
   * A thread counts as stuck so long after the end of its time (default 30 s) or an interruption (1
   * s).
   */
  readonly patienceNs?: number | undefined;
}

/** The keys to decide, and the limits for that. */
export interface PoolWork extends Omit<PoolTask, 'deadlineNs'> {
  /** Time for all keys, from now on. */
  readonly leftNs: number;
}

/**
 * Threads that decide keys of one history. When a thread fails, the caller decides its key instead.
 * It must not do so for keys in `unbearable`, which would bring down the calling thread as well.
 */
export class Pool implements Disposable {
  readonly #options: PoolOptions;
  readonly #busy: Int32Array;
  readonly #threads: readonly Thread<PoolThread>[];
  #through: Promise<unknown> = Promise.resolve();
  /** Keys that filled the heap of a thread, or whose search did not stop at the end of its time. */
  readonly unbearable: Map<number, 'memory' | 'time'> = new Map();

  constructor(options: PoolOptions) {
    this.#options = options;
    const { history, model, engine, isVerified = true, explainNs, onProved, threads } = options;
    const busy = new Int32Array(new SharedArrayBuffer(4 * threads)).fill(IDLE);
    this.#busy = busy;
    this.#threads = Array.from(
      { length: threads },
      (_, lane) =>
        new Thread(options.program ?? PROGRAM, {
          name: `judge ${lane}`,
          heapMebibytesMax: options.heapMebibytesMax ?? HEAP_MEBIBYTES_MAX,
          data: { history, model, engine, isVerified, explainNs, busy, lane },
          onProgress: ({ key, proved }) => onProved(key, proved),
        }),
    );
  }

  /** How many threads are alive. */
  get threads(): number {
    return this.#threads.filter(({ isAlive }) => isAlive).length;
  }

  /** Lets all threads take keys from a queue. */
  begin({ leftNs, ...work }: PoolWork): void {
    const task = { ...work, deadlineNs: sharedClockNs() + leftNs };
    const withinNs = leftNs + (this.#options.patienceNs ?? PATIENCE_NS);
    const working = this.#threads.map(async (thread, lane) => {
      try {
        await thread.ask(task, withinNs);
      } catch (error) {
        const key = this.#busy[lane] as number;
        const reason = error instanceof ThreadLostError ? error.reason : undefined;
        if (key !== IDLE && (reason === 'memory' || reason === 'time')) {
          this.unbearable.set(key, reason);
        }
      }
    });
    this.#through = Promise.all(working);
  }

  /** Call this after interrupting the queue: threads that do not stop soon are ended. */
  interrupted(): void {
    const patienceNs = this.#options.patienceNs ?? PATIENCE_INTERRUPTED_NS;
    for (const thread of this.#threads) thread.expectAnswer(patienceNs);
  }

  /** Resolves when no thread works on the queue any more, also when threads failed. */
  async through(): Promise<void> {
    await this.#through;
  }

  [Symbol.dispose](): void {
    for (const thread of this.#threads) void thread[Symbol.asyncDispose]();
  }
}
