import { MILLISECOND, SECOND } from '../../lib/duration.ts';

export const DEFAULT_TIME_BUDGET_NS: number = 60 * SECOND;
export const MEMORY_BYTES_MAX: number = 2 * 1024 ** 3;

/** Long-running work yields to the event loop this often, so that signals and messages arrive. */
export const YIELD_INTERVAL_NS: number = 20 * MILLISECOND;

/** Reading time that is not charged to the budget, so that a tiny budget can read a small file. */
const UNCHARGED_READ_TIME_NS = SECOND;
/** Memory allowed beyond the budget for modules, buffers and garbage. */
const MEMORY_OVERHEAD_BYTES = 128 * 1024 ** 2;
const MEMORY_PROBE_INTERVAL_NS = 10 * MILLISECOND;

export type StopReason = 'time' | 'memory' | 'interrupted';

export interface AnalysisLimits {
  /** The time budget for reading and checking one history. Default 60 s. */
  readonly budgetNs?: number | undefined;
  /** The memory budget for one history. Default 2 GiB. */
  readonly memoryBytesMax?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Reading time that is not charged to the budget. Default 1 s. */
  readonly freeReadNs?: number | undefined;
  /** True if other work shares this process, so its resident size is not charged. */
  readonly isMemoryShared?: boolean;
  /** A monotonic clock in nanoseconds. Defaults to the system's. */
  readonly now?: (() => number) | undefined;
}

/** Thrown if the budget is exhausted or a signal arrives before the history has been read. */
export class ReadAbortedError extends Error {
  override readonly name = 'ReadAbortedError';
  readonly reason: StopReason;

  constructor(reason: StopReason) {
    super(`reading stopped: ${reason}`);
    this.reason = reason;
  }
}

/** Tracks the remaining time and memory for one history across all phases of an analysis. */
export class AnalysisBudget {
  readonly budgetNs: number;
  readonly memoryBytesMax: number;
  readonly signal: AbortSignal | undefined;
  readonly now: () => number;
  /** The time spent reading; 0 until `recordReadTime`. */
  readNs = 0;
  readonly #begin: number;
  readonly #freeReadNs: number;
  readonly #residentBytes = process.memoryUsage.rss();
  #waitedNs = 0;
  /** The uncharged reading time: the full allowance during reading, then the amount used. */
  #grantedNs: number;
  #nextProbe: number;
  #isFull = false;

  constructor(limits: AnalysisLimits) {
    this.budgetNs = limits.budgetNs ?? DEFAULT_TIME_BUDGET_NS;
    this.memoryBytesMax = limits.memoryBytesMax ?? MEMORY_BYTES_MAX;
    this.signal = limits.signal;
    this.now = limits.now ?? monotonicNs;
    this.#begin = this.now();
    this.#freeReadNs = limits.freeReadNs ?? UNCHARGED_READ_TIME_NS;
    this.#grantedNs = this.#freeReadNs;
    this.#nextProbe = limits.isMemoryShared === true ? Infinity : 0;
  }

  get leftNs(): number {
    const usedNs = this.now() - this.#begin - this.#waitedNs - this.#grantedNs;
    return Math.max(0, this.budgetNs - usedNs);
  }

  /** Excludes time spent waiting for the writer of a pipe from the budget. */
  readonly excludeWaitTime = (waitedNs: number): void => {
    this.#waitedNs += waitedNs;
  };

  recordReadTime(): void {
    this.readNs = this.now() - this.#begin;
    this.#grantedNs = Math.min(this.#freeReadNs, this.readNs - this.#waitedNs);
  }

  /** Returns why work must stop, or undefined if it may continue. Cheap enough to poll often. */
  findStopReason(): StopReason | undefined {
    if (this.signal?.aborted === true) return 'interrupted';
    if (!this.#isFull && this.now() >= this.#nextProbe) {
      this.#nextProbe = this.now() + MEMORY_PROBE_INTERVAL_NS;
      const grownBytes = process.memoryUsage.rss() - this.#residentBytes;
      this.#isFull = grownBytes > this.memoryBytesMax + MEMORY_OVERHEAD_BYTES;
    }
    if (this.#isFull) return 'memory';
    return this.leftNs === 0 ? 'time' : undefined;
  }

  /** Throws `ReadAbortedError` if the budget is exhausted or the signal has aborted. */
  throwIfExhausted(): void {
    const reason = this.findStopReason();
    if (reason !== undefined) throw new ReadAbortedError(reason);
  }
}

export function monotonicNs(): number {
  return performance.now() * MILLISECOND;
}
