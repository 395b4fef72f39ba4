import { assertNever } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { BUDGET_NS, MEMORY_BYTES_MAX } from './allowance.ts';
import { judgeFile } from './judge.ts';
import type { LiveCounts, Violation } from './live-judge.ts';
import type { LiveThread } from './live-messages.ts';
import { withSeen } from './seen-violation.ts';
import type { JudgeVerdict, ReportedFailure } from '../../results/verdict.ts';
import { Thread, ThreadLostError } from '../../lib/threads/thread.ts';

const PROGRAM = new URL('./live-worker.ts', import.meta.url);
/** Enough for the thread's heap: it keeps at most some hundred thousand operations. */
const HEAP_MEBIBYTES_MAX = 512;
/** The thread counts as stuck when it is silent for so much longer than its budget. */
const PATIENCE_NS = 60 * SECOND;

export interface BackgroundJudgeOptions {
  /** Path of the `history.jsonl`, which the run writes. The file may not exist yet. */
  readonly path: string;
  /** Name of a model. */
  readonly model: string;
  /** Also looks for violations in keys that are not finished. Default false. */
  readonly isWatching?: boolean;
  /** Writes a line into the log of the run. */
  readonly note: (text: string) => void;
  /** Program of the thread. Tests replace it. */
  readonly program?: URL;
  /** Limit for the heap of the thread. Default 512. */
  readonly heapMebibytesMax?: number;
  /** The thread counts as stuck when it is silent for so much longer than its budget. Default 60 s. */
  readonly patienceNs?: number;
}

export interface VerdictOptions {
  /** Time for the remaining keys. Default 60 s. */
  readonly budgetNs?: number;
  /** Memory for the search on one key. Default 2 GiB. */
  readonly memoryBytesMax?: number;
  /** When it aborts, keys that are not decided yet become `unknown`. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Judges a history while it is being written, so that the verdict is ready soon after the run. It
 * uses a thread of low priority. When that thread fails, only time is lost: the whole file is
 * judged instead, and a violation that the thread had found still counts.
 */
export class BackgroundJudge implements AsyncDisposable {
  readonly #options: BackgroundJudgeOptions;
  readonly #thread: Thread<LiveThread>;
  /** The verdict of the thread. Undefined when the thread failed. */
  readonly #judged: Promise<JudgeVerdict | undefined>;
  readonly #violated = new AbortController();
  #violation: Violation | undefined;
  /** The first violation, also when `isWatching` is false. */
  #failure: ReportedFailure | undefined;
  #counts: LiveCounts = { lines: 0, timeNs: 0, keysDecided: 0, keysInvalid: 0, keysOpen: 0 };
  /** How long the thread may be silent. There is no limit before `verdict` is called. */
  #patienceNs = Infinity;

  constructor(options: BackgroundJudgeOptions) {
    this.#options = options;
    const { path, model, isWatching = false, program = PROGRAM } = options;
    const { heapMebibytesMax = HEAP_MEBIBYTES_MAX } = options;
    this.#thread = new Thread(program, {
      name: 'judge',
      heapMebibytesMax,
      data: { path, model, isWatching },
      onProgress: (progress) => this.#take(progress),
    });
    this.#judged = this.#judge();
  }

  /** The first violation that was found. Always undefined unless `isWatching` is set. */
  get violation(): Violation | undefined {
    return this.#violation;
  }

  /** Aborts when a violation is found. */
  get violated(): AbortSignal {
    return this.#violated.signal;
  }

  /** Progress of the judge, up to half a second old. */
  get counts(): LiveCounts {
    return this.#counts;
  }

  /** Says that a key is finished: from this line (counted from 0) on, no operation on it begins. */
  keyFinished(key: string, line: number): void {
    this.#thread.notify({ type: 'finished', key, line });
  }

  /**
   * The verdict on the complete file. It is the same as that of `judgeFile`, but takes less time.
   *
   * @throws what `judgeFile` throws
   */
  async verdict(options: VerdictOptions = {}): Promise<JudgeVerdict> {
    const { budgetNs = BUDGET_NS, memoryBytesMax = MEMORY_BYTES_MAX, signal } = options;
    const { patienceNs = PATIENCE_NS } = this.#options;
    const interrupt = (): void => {
      this.#thread.notify({ type: 'interrupt' });
      this.#expectWord(patienceNs);
    };
    this.#expectWord(budgetNs + patienceNs);
    if (signal?.aborted === true) interrupt();
    signal?.addEventListener('abort', interrupt);
    this.#thread.notify({ type: 'end', budgetNs, memoryBytesMax });
    try {
      const { path, model } = this.#options;
      const live = await this.#judged;
      const verdict =
        live ?? (await judgeFile(path, { ...options, model, isHinting: false })).verdict;
      return this.#failure === undefined ? verdict : withSeen(verdict, this.#failure);
    } finally {
      signal?.removeEventListener('abort', interrupt);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#thread[Symbol.asyncDispose]();
  }

  async #judge(): Promise<JudgeVerdict | undefined> {
    // End the thread after its answer, because that frees its memory.
    await using thread = this.#thread;
    try {
      return await thread.ask();
    } catch (error) {
      if (error instanceof ThreadLostError && error.reason === 'disposed') return undefined;
      const { message, stack } = error instanceof Error ? error : new Error(String(error));
      // An error that the thread threw is a bug in Gong: the log gets its stack.
      const why = error instanceof ThreadLostError ? message : stack;
      this.#options.note(
        `the judge in the background gave up, the file is judged as a whole: ${why}`,
      );
      return undefined;
    }
  }

  /** Ends the thread when it is silent for longer than this. */
  #expectWord(patienceNs: number): void {
    this.#patienceNs = patienceNs;
    this.#thread.expectAnswer(patienceNs);
  }

  #take(progress: LiveThread['progress']): void {
    this.#thread.expectAnswer(this.#patienceNs);
    switch (progress.type) {
      case 'counts':
        this.#counts = progress.counts;
        break;
      case 'violation':
        this.#failure = progress.failure;
        if (this.#options.isWatching !== true) break;
        this.#violation = progress.violation;
        this.#violated.abort();
        break;
      default:
        assertNever(progress);
    }
  }
}
