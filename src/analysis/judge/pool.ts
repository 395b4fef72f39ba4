import { SECOND } from '../../lib/duration.ts';
import {
  WorkerThreadClient,
  ThreadLostError,
  type ThreadProtocol,
} from '../../lib/threads/thread.ts';
import { createWatchCounters, MODEL_HEAP_MEBIBYTES_MAX, startWatchdog } from './model-watchdog.ts';
import type { KeyCheckOptions, VerifiedKeyVerdict } from './prove.ts';
import type { SharedHistory } from './shared-history.ts';
import type { WorkQueue } from './work-queue.ts';

/** The protocol of a pool worker, which takes keys from a queue and responds when it is empty. */
export interface PoolThreadProtocol extends ThreadProtocol {
  readonly data: KeyCheckOptions & {
    readonly history: SharedHistory;
    readonly model: string;
    readonly modelFile: string | undefined;
    /** The counters that detect a hanging custom model. */
    readonly watch: Int32Array;
    /** The key that each worker is checking, or `IDLE_WORKER_MARKER`. */
    readonly busy: Int32Array;
    readonly lane: number;
  };
  readonly question: PoolTask;
  readonly answer: void;
  readonly progress: { readonly key: number; readonly proved: VerifiedKeyVerdict };
}

export interface PoolTask {
  readonly queue: WorkQueue;
  /** The deadline for all keys, on `sharedClockNs`. */
  readonly deadlineNs: number;
  /** The number of keys that are checked concurrently. */
  readonly lanes: number;
  /** The memory budget for the search on each key. */
  readonly memoryBytesMax: number;
}

export const IDLE_WORKER_MARKER = -1;

/** A monotonic clock in nanoseconds that, unlike `performance.now`, is the same in all threads. */
export function sharedClockNs(): number {
  return Number(process.hrtime.bigint());
}

const WORKER_MODULE = new URL('./pool-thread.ts', import.meta.url);
/** A worker's heap limit. The search keeps most of its memory outside the heap. */
const HEAP_MEBIBYTES_MAX = 512;
/** A worker is considered stuck this long after its deadline or after an interruption. */
const STUCK_WORKER_GRACE_NS = 30 * SECOND;
const INTERRUPTED_GRACE_NS = SECOND;

export interface PoolOptions extends KeyCheckOptions {
  readonly history: SharedHistory;
  readonly model: string;
  /** The file from which each worker loads a custom model. */
  readonly modelFile?: string | undefined;
  readonly threads: number;
  readonly onProved: (key: number, proved: VerifiedKeyVerdict) => void;
  /** The workers' entry module. Tests replace it. */
  readonly program?: URL | undefined;
  /** The heap limit of each worker. Default 512, or more for a custom model. */
  readonly heapMebibytesMax?: number | undefined;
  /**
   * How long after the deadline (default 30 s) or an interruption (1 s) a worker is considered
   * stuck.
   */
  readonly patienceNs?: number | undefined;
}

/**
 * Worker threads that check the keys of one history. If a worker fails, the caller checks its key
 * instead, except for `fatalKeys`, which would bring down the calling thread too.
 */
export class CheckerThreadPool implements Disposable {
  readonly #options: PoolOptions;
  readonly #busy: Int32Array;
  readonly #threads: readonly WorkerThreadClient<PoolThreadProtocol>[];
  readonly #watches: readonly Int32Array[];
  #idle: Promise<unknown> = Promise.resolve();
  /** The keys that exhausted a worker's heap or whose search ignored the deadline. */
  readonly fatalKeys: Map<number, 'memory' | 'time'> = new Map();

  constructor(options: PoolOptions) {
    this.#options = options;
    const { history, model, modelFile, onProved, threads } = options;
    const { engine, isVerified, explainNs, tracedKeys } = options;
    const ofCheck = { engine, isVerified, explainNs, tracedKeys };
    const busy = new Int32Array(new SharedArrayBuffer(4 * threads)).fill(IDLE_WORKER_MARKER);
    this.#busy = busy;
    this.#watches = Array.from({ length: threads }, createWatchCounters);
    const heap = modelFile === undefined ? HEAP_MEBIBYTES_MAX : MODEL_HEAP_MEBIBYTES_MAX;
    this.#threads = this.#watches.map(
      (watch, lane) =>
        new WorkerThreadClient(options.program ?? WORKER_MODULE, {
          name: `judge ${lane}`,
          heapMebibytesMax: options.heapMebibytesMax ?? heap,
          data: { history, model, modelFile, watch, ...ofCheck, busy, lane },
          onProgress: ({ key, proved }) => onProved(key, proved),
        }),
    );
  }

  /** The number of live workers. */
  get threads(): number {
    return this.#threads.filter(({ isAlive }) => isAlive).length;
  }

  /** @param leftNs - the remaining time for all keys */
  startWorkers(work: Omit<PoolTask, 'deadlineNs'>, leftNs: number): void {
    const task = { ...work, deadlineNs: sharedClockNs() + leftNs };
    const withinNs = leftNs + (this.#options.patienceNs ?? STUCK_WORKER_GRACE_NS);
    const working = this.#threads.map(async (thread, lane) => {
      // The caller repeats a call that hangs, and its own watchdog then names the operation.
      using _watchdog = startWatchdog(
        this.#watches[lane] as Int32Array,
        () => void thread[Symbol.asyncDispose](),
      );
      try {
        await thread.request(task, withinNs);
      } catch (error) {
        const key = this.#busy[lane] as number;
        const reason = error instanceof ThreadLostError ? error.reason : undefined;
        if (key !== IDLE_WORKER_MARKER && (reason === 'memory' || reason === 'time')) {
          this.fatalKeys.set(key, reason);
        }
      }
    });
    this.#idle = Promise.all(working);
  }

  /** Terminates workers that do not stop soon. Call this after interrupting the queue. */
  shortenWorkerTimeouts(): void {
    const patienceNs = this.#options.patienceNs ?? INTERRUPTED_GRACE_NS;
    for (const thread of this.#threads) thread.setResponseTimeout(patienceNs);
  }

  /** Resolves when all workers have finished the queue or failed. */
  async waitUntilIdle(): Promise<void> {
    await this.#idle;
  }

  [Symbol.dispose](): void {
    for (const thread of this.#threads) void thread[Symbol.asyncDispose]();
  }
}
