import type { EngineName } from '../../../checker/index.ts';
import type { ThreadProtocol } from '../../lib/threads/thread.ts';
import type { KeyResult } from './prove.ts';
import type { SharedHistory } from './shared-history.ts';
import type { WorkQueue } from './work-queue.ts';

/** The protocol of a pool worker, which takes keys from a queue and responds when it is empty. */
export interface PoolThread extends ThreadProtocol {
  readonly data: {
    readonly history: SharedHistory;
    readonly model: string;
    readonly engine: EngineName | undefined;
    readonly isVerified: boolean;
    readonly explainNs: number | undefined;
    /** The key that each worker is checking, or `IDLE`. */
    readonly busy: Int32Array;
    readonly lane: number;
  };
  readonly question: PoolTask;
  readonly answer: void;
  /** The result for one key. */
  readonly progress: { readonly key: number; readonly proved: KeyResult };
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

export const IDLE = -1;

/** A monotonic clock in nanoseconds that, unlike `performance.now`, is the same in all threads. */
export function sharedClockNs(): number {
  return Number(process.hrtime.bigint());
}
