import type { ThreadProtocol } from '../../lib/threads/thread.ts';
import type { AnalysisRequest, ModelAnalysis } from './analysis.ts';
import type { JudgeProgress } from './decide-all.ts';

/** The protocol of the thread that checks a history with a custom model. */
export interface CustomModelThread extends ThreadProtocol {
  readonly question: {
    /** The path of the model file. */
    readonly model: string;
    readonly request: Omit<AnalysisRequest, 'signal' | 'now' | 'onRead' | 'onProgress'>;
    /** Shared counters that detect a hanging model; see `WATCH_SLOTS`. */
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
 * Indexes into `watch`: the id + 1 of the operation in progress (0 between calls), and a call
 * count.
 */
export const WATCH_SLOTS = { operation: 0, calls: 1 } as const;
