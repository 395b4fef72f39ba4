import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { HttpRequest } from '../../../contracts/target.ts';
import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import type { HttpLoad } from './http-load.ts';
import { type LoadSeen, TIMEOUT_NS } from './ledger.ts';

const PROGRAM = new URL('./load-process-main.ts', import.meta.url);
/**
 * Requests and answers live for microseconds. Threads that help to clean up after them cost more than they save: a
 * fifth of the CPU that a request takes.
 */
const GC_FLAG = '--no-parallel-scavenge';
/** V8 would otherwise shrink the heap under a light load, with pauses of up to 15 ms. */
const MEMORY_FLAG = '--no-memory-reducer';
/** autocannon's timer causes this harmless warning when a request times out. */
const WARNING_FLAG = '--disable-warning=TimeoutNegativeWarning';

export interface LoadAsked {
  readonly url: string;
  /** What each connection sends over and over. */
  readonly requests: readonly (readonly HttpRequest[])[];
  readonly leadInMs: number;
  readonly measuredMs: number;
  readonly timeoutNs: number;
}

export type ToLoadProcess =
  | { readonly type: 'load'; readonly asked: LoadAsked }
  /** What is to be done at this moment is done. */
  | { readonly type: 'go' }
  | { readonly type: 'stop' };

export type FromLoadProcess =
  | { readonly type: 'ready' }
  /** The time that counts is about to begin, or has just ended: the generator waits for `go`. */
  | { readonly type: 'begin' | 'end' }
  | { readonly type: 'seen'; readonly seen: Omit<LoadSeen, 'latency'>; readonly histogram: string }
  | { readonly type: 'failed'; readonly error: Error };

/**
 * `loadByHttp` in a process of its own, where nothing else takes its time. It stays for all measurements: compilers know
 * its code after the first.
 */
export class LoadProcess implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;
  /** Resolves when the process has loaded its code, or has ended. Until then it competes for the CPU. */
  readonly ready: Promise<unknown>;

  constructor() {
    this.#child = fork(PROGRAM, {
      execArgv: [GC_FLAG, MEMORY_FLAG, WARNING_FLAG],
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    this.#exited = once(this.#child, 'exit');
    this.ready = Promise.race([once(this.#child, 'message'), this.#exited]);
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** One at a time. @throws Error when the process ends, or what `loadByHttp` throws */
  async load(options: HttpLoad): Promise<LoadSeen> {
    const { url, connections, requestsOf, leadInMs, measuredMs, signal } = options;
    const { timeoutNs = TIMEOUT_NS } = options;
    const requests = Array.from({ length: connections }, (_, i) => requestsOf(i));
    const seen = Promise.withResolvers<LoadSeen>();
    const hear = (message: FromLoadProcess): void => {
      switch (message.type) {
        case 'ready':
          return;
        case 'begin':
        case 'end':
          void Promise.resolve(options[message.type]?.()).then(
            () => this.#tell({ type: 'go' }),
            seen.reject,
          );
          return;
        case 'seen':
          return seen.resolve({
            ...message.seen,
            latency: LatencyHistogram.decode(message.histogram),
          });
        case 'failed':
          return seen.reject(message.error);
      }
    };
    const stop = (): void => this.#tell({ type: 'stop' });
    const lost = (): void => seen.reject(new Error('the load generator has ended by itself'));
    this.#child.on('message', hear);
    this.#child.once('exit', lost);
    signal?.addEventListener('abort', stop);
    try {
      this.#tell({ type: 'load', asked: { url, requests, leadInMs, measuredMs, timeoutNs } });
      if (signal?.aborted === true) stop();
      return await seen.promise;
    } finally {
      this.#child.off('message', hear);
      this.#child.off('exit', lost);
      signal?.removeEventListener('abort', stop);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }

  #tell(message: ToLoadProcess): void {
    // Whoever waits for an answer hears when the process has ended.
    if (this.#child.connected) this.#child.send(message);
  }
}
