import type { EngineName } from '../../../checker/index.ts';
import type { Conversation } from '../../lib/threads/thread.ts';
import type { Proved } from './prove.ts';
import type { SharedHistory } from './shared-history.ts';
import type { WorkQueue } from './work-queue.ts';

/** A thread of the pool takes keys from a queue until none is left. Then it answers. */
export interface PoolThread extends Conversation {
  readonly data: {
    readonly history: SharedHistory;
    /** Name of a model. */
    readonly model: string;
    readonly engine: EngineName | undefined;
    readonly isVerified: boolean;
    readonly explainNs: number | undefined;
    /** For each thread the key that it is deciding, or IDLE. */
    readonly busy: Int32Array;
    readonly lane: number;
  };
  readonly question: PoolTask;
  readonly answer: void;
  /** A key that was decided. */
  readonly progress: { readonly key: number; readonly proved: Proved };
}

export interface PoolTask {
  readonly queue: WorkQueue;
  /** When the time for all keys is over, by `sharedClockNs`. */
  readonly deadlineNs: number;
  /** How many keys are decided at the same time. */
  readonly lanes: number;
  /** Memory for the search on each key. */
  readonly memoryBytesMax: number;
}

export const IDLE = -1;

/**
 * A monotonic clock in nanoseconds that is the same in all threads. `performance.now` differs
 * between threads.
 */
export function sharedClockNs(): number {
  return Number(process.hrtime.bigint());
}
