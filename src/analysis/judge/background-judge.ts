import { assertNever, assert } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import {
  type AnalysisLimits,
  DEFAULT_TIME_BUDGET_NS,
  MEMORY_BYTES_MAX,
} from './analysis-budget.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { judgeWithCustomModel } from './custom-model-judge.ts';
import { createWatchCounters, startWatchdog } from './model-watchdog.ts';
import { judgeFile } from './judge.ts';
import type { EstablishedViolation, LiveProgressCounts, FirstLiveViolation } from './live-judge.ts';
import type { JudgeVerdict, NonLinearizableKeyReport } from '../../results/verdict.ts';
import {
  WorkerThreadClient,
  ThreadLostError,
  type ThreadProtocol,
} from '../../lib/threads/thread.ts';
import { ReportedFailureSelector } from './failure-selection.ts';
import { errorMessage } from '../../lib/text.ts';

/** The protocol of the live checking thread, which responds after the `end` notice. */
export interface LiveThreadProtocol extends ThreadProtocol {
  readonly data: {
    /** The path of `history.jsonl`, which may not exist yet. */
    readonly path: string;
    readonly model: string;
    /** Whether to check keys before they are finished. */
    readonly isWatching: boolean;
    /** Whether to look for a first violation to announce, which has no effect on the run. */
    readonly isPreviewing: boolean;
    /** See `CustomModelThreadProtocol`. */
    readonly watch: Int32Array;
  };
  readonly question: void;
  readonly answer: JudgeVerdict;
  readonly progress:
    | { readonly type: 'counts'; readonly counts: LiveProgressCounts }
    | { readonly type: 'preview'; readonly violation: EstablishedViolation }
    | {
        readonly type: 'violation';
        readonly violation: FirstLiveViolation;
        /** The failure to add to the verdict if the thread crashes later. */
        readonly failure: NonLinearizableKeyReport;
      };
  readonly notice:
    | { readonly type: 'finished'; readonly key: string; readonly line: number }
    /** The file is complete, so the thread checks the remaining keys. */
    | { readonly type: 'end'; readonly budgetNs: number; readonly memoryBytesMax: number }
    /** The thread stops and leaves the remaining keys undecided. */
    | { readonly type: 'interrupt' };
}

/** The protocol of the thread that searches for a violation after live checking has failed. */
export interface RescanThreadProtocol extends ThreadProtocol {
  readonly data: Pick<BackgroundJudgeOptions, 'path' | 'model'>;
  readonly question: void;
  readonly answer: NonLinearizableKeyReport;
}

const RESCAN_WORKER_URL = new URL('./rescan-worker.ts', import.meta.url);
const LIVE_WORKER_URL = new URL('./live-worker.ts', import.meta.url);
/** The thread's heap limit. The thread holds at most a few hundred thousand operations. */
const HEAP_MEBIBYTES_MAX = 512;
/** The thread is considered stuck after being silent for its budget plus this grace period. */
const STUCK_THREAD_GRACE_NS = 60 * SECOND;

export interface BackgroundJudgeOptions {
  /** The path of the run's `history.jsonl`, which may not exist yet. */
  readonly path: string;
  readonly model: string;
  /** Whether to also look for violations in unfinished keys. Default false. */
  readonly isWatching?: boolean;
  /** Reports a failure of live checking to the user. */
  readonly note: (text: string) => void;
  /** Called with the first violation, even if `isWatching` is false. */
  readonly onViolation?: ((violation: EstablishedViolation) => void) | undefined;
  /** The thread's entry module. Tests replace it. */
  readonly program?: URL;
  /** The heap limit of the thread. Default 512. */
  readonly heapMebibytesMax?: number;
  /** The silence beyond its budget after which the thread counts as stuck. Default 60 s. */
  readonly patienceNs?: number;
}

/** The limits for checking the keys that remain at the end of the run. */
export type FinalCheckLimits = Pick<AnalysisLimits, 'budgetNs' | 'memoryBytesMax' | 'signal'>;

/**
 * Checks a history in a low-priority thread while it is being written, so that the verdict is ready
 * soon after the run. A failure of the thread only costs time: the complete file is then checked
 * instead, and a violation that the thread had already found still counts.
 */
export class BackgroundJudge implements AsyncDisposable {
  readonly #options: BackgroundJudgeOptions;
  readonly #thread: WorkerThreadClient<LiveThreadProtocol>;
  /** Owns the thread that replaces a failed one until the history is complete. */
  readonly #rescan = new AsyncDisposableStack();
  /** The thread's verdict, or undefined if the thread failed. */
  readonly #judged: Promise<JudgeVerdict | undefined>;
  readonly #watch = createWatchCounters();
  readonly #violated = new AbortController();
  /** Aborts when a violation is found. */
  readonly violated: AbortSignal = this.#violated.signal;
  /** The first violation that was found. Always undefined unless `isWatching` is set. */
  violation: FirstLiveViolation | undefined;
  /** The first violation, recorded even if `isWatching` is false. */
  #failure: NonLinearizableKeyReport | undefined;
  /** The checker's progress, up to half a second old. */
  counts: LiveProgressCounts = { lines: 0, timeNs: 0, keysDecided: 0, keysInvalid: 0, keysOpen: 0 };
  /** How long the thread may be silent. There is no limit before `verdict` is called. */
  #silenceNsMax = Infinity;
  /** Undefined after the first announcement. */
  #announce: BackgroundJudgeOptions['onViolation'];

  constructor(options: BackgroundJudgeOptions) {
    this.#options = options;
    const { path, model, isWatching = false, program = LIVE_WORKER_URL } = options;
    const { heapMebibytesMax = HEAP_MEBIBYTES_MAX } = options;
    this.#announce = options.onViolation;
    const isPreviewing = !isWatching && options.onViolation !== undefined;
    this.#thread = new WorkerThreadClient(program, {
      name: 'judge',
      heapMebibytesMax,
      data: { path, model, isWatching, isPreviewing, watch: this.#watch },
      onProgress: (progress) => this.#handleProgress(progress),
    });
    this.#judged = this.#requestVerdict();
  }

  /** Whether a violation was found, even if `isWatching` is false. */
  get hasViolation(): boolean {
    return this.#failure !== undefined;
  }

  /** Reports that no operation on the key is invoked at or after this 0-based line. */
  markKeyFinished(key: string, line: number): void {
    this.#thread.notify({ type: 'finished', key, line });
  }

  /** Returns or throws like `judgeFile` on the complete file, but sooner. */
  async verdict(options: FinalCheckLimits = {}): Promise<JudgeVerdict> {
    const { budgetNs = DEFAULT_TIME_BUDGET_NS, memoryBytesMax = MEMORY_BYTES_MAX } = options;
    const { signal } = options;
    const { patienceNs = STUCK_THREAD_GRACE_NS } = this.#options;
    const interrupt = (): void => {
      this.#thread.notify({ type: 'interrupt' });
      this.#setSilenceTimeout(patienceNs);
    };
    this.#setSilenceTimeout(budgetNs + patienceNs);
    if (signal?.aborted === true) interrupt();
    signal?.addEventListener('abort', interrupt);
    this.#thread.notify({ type: 'end', budgetNs, memoryBytesMax });
    try {
      await this.#rescan.disposeAsync();
      const verdict = (await this.#judged) ?? (await this.#judgeWholeFile(options));
      return this.#failure === undefined ? verdict : addLiveViolation(verdict, this.#failure);
    } finally {
      signal?.removeEventListener('abort', interrupt);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#rescan.disposeAsync();
    await this.#thread[Symbol.asyncDispose]();
  }

  async #requestVerdict(): Promise<JudgeVerdict | undefined> {
    // Stop the thread after its response to free its memory.
    await using thread = this.#thread;
    const isCustom = isModulePath(this.#options.model);
    using _guard = isCustom ? startWatchdog(this.#watch, () => thread.setResponseTimeout(0)) : null;
    try {
      return await thread.request();
    } catch (error) {
      this.#noteFailure('live checking stopped, so the history is checked as a whole', error);
      if (this.#options.isWatching === true) void this.#rescanUntilViolation();
      return undefined;
    }
  }

  async #judgeWholeFile(limits: FinalCheckLimits): Promise<JudgeVerdict> {
    const { path, model } = this.#options;
    const judged = isModulePath(model)
      ? judgeWithCustomModel(model, { ...limits, name: path, paths: [path] })
      : judgeFile(path, { ...limits, model, isHinting: false });
    return (await judged).verdict;
  }

  async #rescanUntilViolation(): Promise<void> {
    if (this.#rescan.disposed || this.hasViolation) return;
    const { path, model } = this.#options;
    const options = {
      name: 'rescan',
      heapMebibytesMax: MEMORY_BYTES_MAX / 2 ** 20,
      data: { path, model },
    };
    try {
      const thread = new WorkerThreadClient<RescanThreadProtocol>(RESCAN_WORKER_URL, options);
      const failure = await this.#rescan.use(thread).request();
      const { key, sentence, couldNotPlace } = failure;
      this.#recordViolation({ key, sentence, time: couldNotPlace.returnTime ?? 0 }, failure);
    } catch (error) {
      this.#noteFailure('--stop-on-violation has no effect for the rest of the run', error);
    }
  }

  #noteFailure(consequence: string, error: unknown): void {
    if (error instanceof ThreadLostError && error.reason === 'disposed') return;
    this.#options.note(`${consequence}: ${errorMessage(error)}`);
  }

  #recordViolation(violation: FirstLiveViolation, failure: NonLinearizableKeyReport): void {
    this.#failure = failure;
    this.#announceOnce(violation);
    if (this.#options.isWatching !== true) return;
    this.violation = violation;
    this.#violated.abort();
  }

  #announceOnce(violation: EstablishedViolation): void {
    this.#announce?.(violation);
    this.#announce = undefined;
  }

  /** Stops the thread if it is silent for longer than `patienceNs`. */
  #setSilenceTimeout(patienceNs: number): void {
    this.#silenceNsMax = patienceNs;
    this.#thread.setResponseTimeout(patienceNs);
  }

  #handleProgress(progress: LiveThreadProtocol['progress']): void {
    this.#thread.setResponseTimeout(this.#silenceNsMax);
    switch (progress.type) {
      case 'counts':
        this.counts = progress.counts;
        break;
      case 'preview':
        this.#announceOnce(progress.violation);
        break;
      case 'violation':
        this.#recordViolation(progress.violation, progress.failure);
        break;
      default:
        assertNever(progress);
    }
  }
}

/**
 * Adds a violation that live checking found, so that it survives if the recheck of the complete
 * file runs out of time or is interrupted before reaching that key.
 *
 * @throws InvariantError if the recheck found the history valid (a bug in Gong)
 */
function addLiveViolation(verdict: JudgeVerdict, failure: NonLinearizableKeyReport): JudgeVerdict {
  if (verdict.valid === false) return verdict;
  assert(
    verdict.valid === 'unknown',
    `the final check missed a violation that live checking found: ${failure.sentence}`,
  );
  const unknown = verdict.unknown.filter(({ key }) => key !== failure.key);
  // When reading was interrupted, the key may be missing from the verdict.
  const isCounted = unknown.length < verdict.unknown.length;
  const selection = new ReportedFailureSelector();
  selection.addFailure(failure);
  const engines = { ...verdict.engines };
  for (const { key, engine } of verdict.unknown) {
    if (key === failure.key && engine !== null) engines[engine] = (engines[engine] ?? 1) - 1;
  }
  engines[failure.engine] = (engines[failure.engine] ?? 0) + 1;
  const { failures, stale } = selection.buildSelection(failure.duringFaults);
  const total = verdict.keys.total + (isCounted ? 0 : 1);
  const keys = { ...verdict.keys, total, invalid: 1, unknown: unknown.length };
  return { ...verdict, valid: false, keys, engines, failures, stale, unknown };
}
