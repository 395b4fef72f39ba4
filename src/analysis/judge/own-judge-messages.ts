import type { Conversation } from '../../lib/threads/thread.ts';
import type { AnalysisRequest, ModelAnalysis } from './analysis.ts';
import type { JudgeProgress } from './decide-all.ts';

/** The thread that judges a history by a model of the user's own. */
export interface OwnJudgeThread extends Conversation {
  readonly question: {
    /** Path of the file with the model. */
    readonly model: string;
    readonly request: Omit<AnalysisRequest, 'signal' | 'now' | 'onRead' | 'onProgress'>;
    /** See `WATCHED`. */
    readonly watch: Int32Array;
  };
  readonly answer: ModelAnalysis;
  /** Arguments for the callbacks in `AnalysisRequest`, a few times per second. */
  readonly progress:
    | {
        readonly type: 'read';
        readonly read: Parameters<NonNullable<AnalysisRequest['onRead']>>[0];
      }
    | { readonly type: 'decided'; readonly progress: JudgeProgress };
  readonly notice: 'interrupt';
}

/**
 * Indexes into `watch`. `operation` is 1 more than the operation that the model is asked about, and
 * 0 between calls. `calls` counts the calls.
 */
export const WATCHED = { operation: 0, calls: 1 } as const;
