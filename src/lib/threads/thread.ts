import { getCompileCacheDir } from 'node:module';
import { dirname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { assert, assertNever } from '../assert.ts';
import { MILLISECOND, SECOND } from '../duration.ts';
import { UserError } from '../user-error.ts';

/** The longest timer that Node has: 24 days. Longer limits count as none. */
const TIMER_MS_MAX = 0x7fff_ffff;

/** The types of all messages between a thread and its host, which started it. */
export interface Conversation {
  /** Given to the thread when it starts. */
  readonly data?: unknown;
  readonly question: unknown;
  readonly answer: unknown;
  /** What the thread reports before it answers. */
  readonly progress?: unknown;
  /** What the host adds to its question. */
  readonly notice?: unknown;
}

export type ToThread<C extends Conversation> =
  | { readonly type: 'question'; readonly question: C['question'] }
  | { readonly type: 'notice'; readonly notice: C['notice'] };

export type FromThread<C extends Conversation> =
  | { readonly type: 'answer'; readonly answer: C['answer'] }
  | { readonly type: 'progress'; readonly progress: C['progress'] }
  | { readonly type: 'threw'; readonly error: unknown }
  /** A UserError in parts, because posting it as it is would lose all but its message and stack. */
  | { readonly type: 'refused'; readonly error: ConstructorParameters<typeof UserError>[0] };

export interface ThreadOptions<C extends Conversation> {
  /** For debuggers. */
  readonly name: string;
  readonly heapMebibytesMax: number;
  readonly data?: C['data'];
  /** Gives the standard input of the process to the thread. Default: its input is empty. */
  readonly hasStdin?: boolean;
  readonly onProgress?: (progress: C['progress']) => void;
}

/** The thread ended before it answered. The message says why and calls the thread "it". */
export class ThreadLostError extends Error {
  override readonly name = 'ThreadLostError';
  /** `memory` and `time`: it exceeded that limit. `disposed`: its host ended it. */
  readonly reason: 'memory' | 'time' | 'ended' | 'disposed';

  constructor(reason: ThreadLostError['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

/**
 * A worker thread that answers questions, one at a time.
 *
 * @example
 * // The program of the thread:
 * new Host<Adder>().serve(([a, b]) => a + b);
 * // Whoever needs it:
 * await using thread = new Thread<Adder>(PROGRAM, { name: 'add', heapMebibytesMax: 64 });
 * await thread.ask([1, 2]); // 3
 */
export class Thread<C extends Conversation> implements AsyncDisposable {
  readonly #worker: Worker;
  #asked: PromiseWithResolvers<C['answer']> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #lost: ThreadLostError | undefined;

  constructor(program: URL, options: ThreadOptions<C>) {
    const { name, heapMebibytesMax, data, onProgress, hasStdin = false } = options;
    // Threads start faster when they find the modules that this one has compiled.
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
    this.#worker.on('message', (message: FromThread<C>) => {
      switch (message.type) {
        case 'progress':
          return onProgress?.(message.progress);
        case 'answer':
          return this.#asked?.resolve(message.answer);
        case 'threw':
          return this.#asked?.reject(message.error);
        case 'refused':
          return this.#asked?.reject(new UserError(message.error));
        default:
          return assertNever(message);
      }
    });
    this.#worker.on('error', (error) => {
      const text = error instanceof Error ? error.message : String(error);
      const code = error instanceof Error && 'code' in error ? error.code : undefined;
      if (code !== 'ERR_WORKER_OUT_OF_MEMORY') this.#lose('ended', text);
      else this.#lose('memory', `it reached its memory limit of ${heapMebibytesMax} MiB`);
    });
    this.#worker.on('exit', (code) => this.#lose('ended', `it ended the thread with code ${code}`));
  }

  get isAlive(): boolean {
    return this.#lost === undefined;
  }

  /**
   * Resolves with the thread's answer.
   *
   * @param withinNs - see `expectAnswer`
   * @throws what the thread throws while it looks for the answer; ThreadLostError when it ends before
   */
  async ask(question: C['question'], withinNs: number = Infinity): Promise<C['answer']> {
    assert(this.#asked === undefined, 'a thread is asked one question at a time');
    if (this.#lost !== undefined) throw this.#lost;
    this.#asked = Promise.withResolvers();
    this.expectAnswer(withinNs);
    try {
      this.#post({ type: 'question', question });
      return await this.#asked.promise;
    } finally {
      clearTimeout(this.#timer);
      this.#asked = undefined;
    }
  }

  /** Ends the thread unless it answers within this time from now. Replaces the limit that was set before. */
  expectAnswer(withinNs: number): void {
    clearTimeout(this.#timer);
    const ms = withinNs / MILLISECOND;
    if (this.#asked === undefined || ms > TIMER_MS_MAX) return;
    const late = (): void => this.#lose('time', `it is stuck: silent for ${withinNs / SECOND} s`);
    this.#timer = setTimeout(late, ms);
  }

  /** Does nothing when the thread has ended. */
  notify(notice: C['notice']): void {
    this.#post({ type: 'notice', notice });
  }

  /** Ends the thread, whatever it does. What it has reported until then still arrives. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#lose('disposed', 'it is no longer needed');
    await this.#worker.terminate();
  }

  #post(message: ToThread<C>): void {
    this.#worker.postMessage(message, []);
  }

  #lose(reason: ThreadLostError['reason'], message: string): void {
    this.#lost ??= new ThreadLostError(reason, message);
    this.#asked?.reject(this.#lost);
    void this.#worker.terminate();
  }
}
