import { STDIN_PATH } from '../histories/source.ts';
import { SECOND } from '../../lib/duration.ts';
import {
  WorkerThreadClient,
  ThreadLostError,
  type ThreadProtocol,
} from '../../lib/threads/thread.ts';
import type { AnalysisRequest, ModelVerdictResult } from './analysis.ts';
import { customModelFailureError } from './choose-model.ts';
import type { JudgeProgress } from './decide-all.ts';
import {
  createWatchCounters,
  MODEL_CALL_TIMEOUT_NS,
  MODEL_HEAP_MEBIBYTES_MAX,
  startWatchdog,
  WATCHDOG_SLOT_INDEXES,
} from './model-watchdog.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { RecheckRequest, RecheckResult } from '../losses/recheck.ts';
import type { AnalysisBudget } from './analysis-budget.ts';

/** The protocol of the thread that checks a history with a custom model. */
export interface CustomModelThreadProtocol extends ThreadProtocol {
  readonly question: {
    /** The path of the model file. */
    readonly model: string;
    readonly request: Omit<AnalysisRequest, 'signal' | 'now' | 'onRead' | 'onProgress'>;
    readonly checkedModel: Pick<JudgeVerdict, 'valid'> | undefined;
    /** Replaces the check by that of a weakened history. */
    readonly recheck: RecheckRequest | undefined;
    /** Shared counters that detect a hanging model; see `WATCHDOG_SLOT_INDEXES`. */
    readonly watch: Int32Array;
  };
  readonly answer: ModelVerdictResult | RecheckResult;
  /** Arguments for the callbacks in `AnalysisRequest`, a few times per second. */
  readonly progress:
    | {
        readonly type: 'read';
        readonly read: Parameters<NonNullable<AnalysisRequest['onRead']>>[0];
      }
    | { readonly type: 'decided'; readonly progress: JudgeProgress };
  readonly notice: 'interrupt';
}

const MODEL_THREAD_URL = new URL('./custom-model-thread.ts', import.meta.url);

export interface CustomModelOptions extends Omit<AnalysisRequest, 'now'> {
  /** The time limit for one call of the model. Default 5 s. */
  readonly answerLimitNs?: number;
  /** The result of the model, if it is known. Only the invariants of the file are then checked. */
  readonly checkedModel?: Pick<JudgeVerdict, 'valid'>;
}

/**
 * Like `analyzeHistory`, with the custom model in the file `model`. The model runs in its own thread
 * because it may throw, hang, exit or run out of memory.
 *
 * @throws UserError like `analyzeHistory` and `loadModelFile`; GONG-E109, naming the operation, if the
 *   model fails
 */
export async function judgeWithCustomModel(
  model: string,
  options: CustomModelOptions,
): Promise<ModelVerdictResult> {
  return (await requestCheck(model, options)) as ModelVerdictResult;
}

/** Checks the weakened history of a run with the model and the invariants of a file. */
export function recheckWithCustomModel(
  model: string,
  name: string,
  recheck: RecheckRequest,
  { leftNs: budgetNs, memoryBytesMax, signal }: AnalysisBudget,
): Promise<RecheckResult> {
  return requestCheck(model, { name, paths: [name], budgetNs, memoryBytesMax, signal }, recheck);
}

async function requestCheck(
  model: string,
  {
    signal,
    answerLimitNs = MODEL_CALL_TIMEOUT_NS,
    checkedModel,
    onRead,
    onProgress,
    ...request
  }: CustomModelOptions,
  recheck?: RecheckRequest,
): Promise<CustomModelThreadProtocol['answer']> {
  const { name } = request;
  const watch = createWatchCounters();
  await using thread = new WorkerThreadClient<CustomModelThreadProtocol>(MODEL_THREAD_URL, {
    name: 'custom model checker',
    hasStdin: request.paths.includes(STDIN_PATH),
    heapMebibytesMax: MODEL_HEAP_MEBIBYTES_MAX,
    onProgress(message) {
      if (message.type === 'read') onRead?.(message.read);
      else onProgress?.(message.progress);
    },
  });
  const interrupt = (): void => thread.notify('interrupt');
  if (signal?.aborted === true) interrupt();
  signal?.addEventListener('abort', interrupt);
  const guard = startWatchdog(watch, () => thread.setResponseTimeout(0), answerLimitNs);
  try {
    return await thread.request({ model, request, checkedModel, recheck, watch });
  } catch (error) {
    if (!(error instanceof ThreadLostError)) throw error;
    const operation = Atomics.load(watch, WATCHDOG_SLOT_INDEXES.operation);
    // Only the thread knows line numbers, so the error names the event's position instead.
    const where = operation === 0 ? name : `${name}, event ${operation}`;
    const late = `${checkedModel ? 'an invariant' : 'the model'} did not return within ${answerLimitNs / SECOND} s`;
    throw customModelFailureError({
      where,
      hasOperation: operation !== 0,
      model,
      why: error.reason === 'time' ? late : error.message,
    });
  } finally {
    clearInterval(guard);
    signal?.removeEventListener('abort', interrupt);
  }
}
