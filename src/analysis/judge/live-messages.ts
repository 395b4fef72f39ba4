import type { LiveCounts, Violation } from './live-judge.ts';
import type { JudgeVerdict, ReportedFailure } from '../../results/verdict.ts';
import type { Conversation } from '../../lib/threads/thread.ts';

/** The thread that judges a history while it is being written. It answers after the notice `end`. */
export interface LiveThread extends Conversation {
  readonly data: {
    /** Path of the `history.jsonl`. The file may not exist yet. */
    readonly path: string;
    readonly model: string;
    /** Whether to judge keys before they are finished. */
    readonly isWatching: boolean;
  };
  readonly question: void;
  readonly answer: JudgeVerdict;
  readonly progress:
    | { readonly type: 'counts'; readonly counts: LiveCounts }
    | {
        readonly type: 'violation';
        readonly violation: Violation;
        /** Goes into the verdict if this thread fails later. */
        readonly failure: ReportedFailure;
      };
  readonly notice:
    | { readonly type: 'finished'; readonly key: string; readonly line: number }
    /** The file is complete: decide the remaining keys. */
    | { readonly type: 'end'; readonly budgetNs: number; readonly memoryBytesMax: number }
    /** Stop, and leave the remaining keys undecided. */
    | { readonly type: 'interrupt' };
}
