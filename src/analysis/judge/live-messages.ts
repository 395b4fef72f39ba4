import type { LiveCounts, Violation } from './live-judge.ts';
import type { JudgeVerdict, ReportedFailure } from '../../results/verdict.ts';
import type { ThreadProtocol } from '../../lib/threads/thread.ts';

/** The protocol of the live checking thread, which responds after the `end` notice. */
export interface LiveThread extends ThreadProtocol {
  readonly data: {
    /** The path of `history.jsonl`, which may not exist yet. */
    readonly path: string;
    readonly model: string;
    /** Whether to check keys before they are finished. */
    readonly isWatching: boolean;
  };
  readonly question: void;
  readonly answer: JudgeVerdict;
  readonly progress:
    | { readonly type: 'counts'; readonly counts: LiveCounts }
    | {
        readonly type: 'violation';
        readonly violation: Violation;
        /** The failure to add to the verdict if the thread crashes later. */
        readonly failure: ReportedFailure;
      };
  readonly notice:
    | { readonly type: 'finished'; readonly key: string; readonly line: number }
    /** The file is complete, so the thread checks the remaining keys. */
    | { readonly type: 'end'; readonly budgetNs: number; readonly memoryBytesMax: number }
    /** The thread stops and leaves the remaining keys undecided. */
    | { readonly type: 'interrupt' };
}
