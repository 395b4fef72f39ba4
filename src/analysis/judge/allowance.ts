import { MILLISECOND, SECOND } from '../../lib/duration.ts';

export const BUDGET_NS: number = 60 * SECOND;
export const MEMORY_BYTES_MAX: number = 2 * 1024 ** 3;

/** Reading may take this long without using the budget, so that even a tiny budget sees a small file. */
const FREE_READ_NS = SECOND;
/** The process may grow by this much beyond the budget: modules, buffers and garbage need it. */
const FREE_BYTES = 128 * 1024 ** 2;
const MEMORY_PROBE_INTERVAL_NS = 10 * MILLISECOND;

export type Exhaustion = 'time' | 'memory' | 'interrupted';

export interface Limits {
  /** Time for reading and checking one history. Default 60 s. */
  readonly budgetNs?: number | undefined;
  /** Memory for one history. Default 2 GiB. */
  readonly memoryBytesMax?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** How long reading may take without using the budget. Default 1 s. */
  readonly freeReadNs?: number | undefined;
  /** True if other work runs in this process, so that its size does not measure the analysis. */
  readonly isMemoryShared?: boolean;
  /** Monotonic clock in nanoseconds. Default: the clock of the machine. */
  readonly now?: (() => number) | undefined;
}

/** The budget ended, or a signal arrived, before the history was read. */
export class ReadingStopped extends Error {
  override readonly name = 'ReadingStopped';
  readonly reason: Exhaustion;

  constructor(reason: Exhaustion) {
    super(`reading stopped: ${reason}`);
    this.reason = reason;
  }
}

/** The time and the memory that remain for one history. All phases of an analysis share it. */
export class Allowance {
  readonly budgetNs: number;
  readonly memoryBytesMax: number;
  readonly signal: AbortSignal | undefined;
  readonly now: () => number;
  /** How long reading took. 0 until `endReading`. */
  readNs = 0;
  readonly #begin: number;
  readonly #freeReadNs: number;
  readonly #residentBytes = process.memoryUsage.rss();
  #waitedNs = 0;
  /** The free time that reading has used; all of it while reading goes on. */
  #grantedNs: number;
  #nextProbe: number;
  #isFull = false;

  constructor(limits: Limits) {
    this.budgetNs = limits.budgetNs ?? BUDGET_NS;
    this.memoryBytesMax = limits.memoryBytesMax ?? MEMORY_BYTES_MAX;
    this.signal = limits.signal;
    this.now = limits.now ?? monotonicNs;
    this.#begin = this.now();
    this.#freeReadNs = limits.freeReadNs ?? FREE_READ_NS;
    this.#grantedNs = this.#freeReadNs;
    this.#nextProbe = limits.isMemoryShared === true ? Infinity : 0;
  }

  get leftNs(): number {
    const usedNs = this.now() - this.#begin - this.#waitedNs - this.#grantedNs;
    return Math.max(0, this.budgetNs - usedNs);
  }

  /** Waiting for the writer of a pipe does not use the budget. */
  readonly exclude = (waitedNs: number): void => {
    this.#waitedNs += waitedNs;
  };

  endReading(): void {
    this.readNs = this.now() - this.#begin;
    this.#grantedNs = Math.min(this.#freeReadNs, this.readNs - this.#waitedNs);
  }

  /** Cheap enough to be polled often. @returns undefined while work may continue */
  exhaustion(): Exhaustion | undefined {
    if (this.signal?.aborted === true) return 'interrupted';
    if (!this.#isFull && this.now() >= this.#nextProbe) {
      this.#nextProbe = this.now() + MEMORY_PROBE_INTERVAL_NS;
      const grownBytes = process.memoryUsage.rss() - this.#residentBytes;
      this.#isFull = grownBytes > this.memoryBytesMax + FREE_BYTES;
    }
    if (this.#isFull) return 'memory';
    return this.leftNs === 0 ? 'time' : undefined;
  }

  /** @throws ReadingStopped */
  requireMore(): void {
    const reason = this.exhaustion();
    if (reason !== undefined) throw new ReadingStopped(reason);
  }
}

/** The machine's monotonic clock. */
export function monotonicNs(): number {
  return performance.now() * MILLISECOND;
}
