import { getCompileCacheDir } from 'node:module';
import { dirname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { assert, assertNever } from '../assert.ts';
import { MILLISECOND, SECOND } from '../duration.ts';
import { errorMessage, systemErrorCode } from '../text.ts';
import { UserError, type UserErrorOptions } from '../user-error.ts';

/** The longest delay of a Node timer (24 days). Longer limits are treated as infinite. */
const TIMER_DELAY_MS_MAX = 0x7fff_ffff;

/** The types of the messages between a worker thread and its parent. */
export interface ThreadProtocol {
  /** The data that the thread receives at startup. */
  readonly data?: unknown;
  readonly question: unknown;
  readonly answer: unknown;
  /** The progress messages that the thread sends before its response. */
  readonly progress?: unknown;
  /** The notifications that the parent sends outside of a request. */
  readonly notice?: unknown;
}

export type MessageToWorker<C extends ThreadProtocol> =
  | { readonly type: 'question'; readonly question: C['question'] }
  | { readonly type: 'notice'; readonly notice: C['notice'] };

export type MessageFromWorker<C extends ThreadProtocol> =
  | { readonly type: 'answer'; readonly answer: C['answer'] }
  | { readonly type: 'progress'; readonly progress: C['progress'] }
  | { readonly type: 'threw'; readonly error: unknown }
  /** The fields of a UserError. Posting the error itself would keep only its message and stack. */
  | { readonly type: 'refused'; readonly error: UserErrorOptions };

export interface ThreadOptions<C extends ThreadProtocol> {
  /** The thread name shown in debuggers. */
  readonly name: string;
  readonly heapMebibytesMax: number;
  readonly data?: C['data'];
  /** Whether to pipe the process's standard input to the thread. By default its input is empty. */
  readonly hasStdin?: boolean;
  readonly onProgress?: (progress: C['progress']) => void;
}

/** Thrown if a thread ends before it responds. */
export class ThreadLostError extends Error {
  override readonly name = 'ThreadLostError';
  /** `memory`, `time`: the thread exceeded that limit. `disposed`: the parent terminated it. */
  readonly reason: 'memory' | 'time' | 'ended' | 'disposed';

  constructor(reason: ThreadLostError['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

/**
 * A worker thread that handles one request at a time.
 *
 * @example
 * // In the worker module:
 * new Host<Adder>().serve(([a, b]) => a + b);
 * // In the parent:
 * await using thread = new Thread<Adder>(PROGRAM, { name: 'add', heapMebibytesMax: 64 });
 * await thread.request([1, 2]); // 3
 */
export class WorkerThreadClient<C extends ThreadProtocol> implements AsyncDisposable {
  readonly #worker: Worker;
  #pending: PromiseWithResolvers<C['answer']> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #lost: ThreadLostError | undefined;

  constructor(program: URL, options: ThreadOptions<C>) {
    const { name, heapMebibytesMax, data, onProgress, hasStdin = false } = options;
    // Sharing this thread's compile cache speeds up the worker's start.
    const compiled = getCompileCacheDir();
    const cache = compiled === undefined ? {} : { NODE_COMPILE_CACHE: dirname(compiled) };
    this.#worker = new Worker(program, {
      name,
      execArgv: [],
      env: { ...process.env, ...cache },
      workerData: data,
      stdin: hasStdin,
      resourceLimits: { maxOldGenerationSizeMb: heapMebibytesMax },
    });
    if (this.#worker.stdin !== null) process.stdin.pipe(this.#worker.stdin);
    this.#worker.on('message', (message: MessageFromWorker<C>) => {
      switch (message.type) {
        case 'progress':
          return onProgress?.(message.progress);
        case 'answer':
          return this.#pending?.resolve(message.answer);
        case 'threw':
          return this.#pending?.reject(message.error);
        case 'refused':
          return this.#pending?.reject(new UserError(message.error));
        default:
          return assertNever(message);
      }
    });
    this.#worker.on('error', (error) => {
      if (systemErrorCode(error) === 'ERR_WORKER_OUT_OF_MEMORY') {
        const message = `the thread reached its memory limit of ${heapMebibytesMax} MiB`;
        this.#terminateWith('memory', message);
      } else this.#terminateWith('ended', errorMessage(error));
    });
    this.#worker.on('exit', (code) =>
      this.#terminateWith('ended', `the thread exited with code ${code}`),
    );
  }

  get isAlive(): boolean {
    return this.#lost === undefined;
  }

  /**
   * Sends a request and resolves with the response, within `withinNs` (see `setResponseTimeout`).
   *
   * @throws the error that the thread throws, or `ThreadLostError` if the thread ends first
   */
  async request(question: C['question'], withinNs: number = Infinity): Promise<C['answer']> {
    assert(this.#pending === undefined, 'the thread already has a pending request');
    if (this.#lost !== undefined) throw this.#lost;
    this.#pending = Promise.withResolvers();
    this.setResponseTimeout(withinNs);
    try {
      this.#postToWorker({ type: 'question', question });
      return await this.#pending.promise;
    } finally {
      clearTimeout(this.#timer);
      this.#pending = undefined;
    }
  }

  /**
   * Terminates the thread unless it responds within this time from now. Replaces any earlier limit.
   */
  setResponseTimeout(withinNs: number): void {
    clearTimeout(this.#timer);
    const ms = withinNs / MILLISECOND;
    if (this.#pending === undefined || ms > TIMER_DELAY_MS_MAX) return;
    const late = (): void =>
      this.#terminateWith('time', `the thread is stuck: no response for ${withinNs / SECOND} s`);
    this.#timer = setTimeout(late, ms);
  }

  /** Sends a notification. Does nothing if the thread has ended. */
  notify(notice: C['notice']): void {
    this.#postToWorker({ type: 'notice', notice });
  }

  /** Terminates the thread. Progress messages that it has already sent are still delivered. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#terminateWith('disposed', 'the thread was terminated by its parent');
    await this.#worker.terminate();
  }

  #postToWorker(message: MessageToWorker<C>): void {
    this.#worker.postMessage(message, []);
  }

  #terminateWith(reason: ThreadLostError['reason'], message: string): void {
    this.#lost ??= new ThreadLostError(reason, message);
    this.#pending?.reject(this.#lost);
    void this.#worker.terminate();
  }
}
