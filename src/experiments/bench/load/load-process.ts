import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { HttpRequest } from '../../../contracts/target.ts';
import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import type { HttpLoadOptions } from './http-load.ts';
import { type LoadResult, OPERATION_TIMEOUT_NS } from './ledger.ts';

const LOAD_PROCESS_ENTRY_URL = new URL('./load-process-main.ts', import.meta.url);
/**
 * Requests and responses live for microseconds, so parallel garbage collection costs more than it
 * saves: a fifth of the CPU time per request.
 */
const NO_PARALLEL_GC_FLAG = '--no-parallel-scavenge';
/** V8 would otherwise shrink the heap under a light load, with pauses of up to 15 ms. */
const NO_MEMORY_REDUCER_FLAG = '--no-memory-reducer';
/** autocannon's timer causes this harmless warning when a request times out. */
const NO_TIMEOUT_WARNING_FLAG = '--disable-warning=TimeoutNegativeWarning';

export interface HttpLoadJob extends Pick<
  HttpLoadOptions,
  'urls' | 'leadInMs' | 'measuredMs' | 'startAtMs'
> {
  readonly requests: readonly (readonly HttpRequest[])[];
  readonly timeoutNs: number;
}

export type LoadProcessCommand =
  | { readonly type: 'load'; readonly request: HttpLoadJob }
  /** The parent has run its `begin` or `end` callback. */
  | { readonly type: 'go' }
  | { readonly type: 'stop' };

export type LoadProcessMessage =
  | { readonly type: 'ready' }
  /** The measured interval is about to start or has just ended. The child waits for `go`. */
  | { readonly type: 'begin' | 'end' }
  | {
      readonly type: 'seen';
      readonly seen: Omit<LoadResult, 'latency'>;
      readonly histogram: string;
    }
  | { readonly type: 'failed'; readonly error: Error };

/**
 * Runs `generateHttpLoad` in a dedicated process, so that other work cannot delay it. The process is
 * reused for all measurements, which keeps its code JIT-compiled.
 */
export class LoadGeneratorProcess implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;
  /** Resolves when the process has loaded its code, or has ended. Until then it competes for the CPU. */
  readonly ready: Promise<unknown>;

  constructor() {
    this.#child = fork(LOAD_PROCESS_ENTRY_URL, {
      execArgv: [NO_PARALLEL_GC_FLAG, NO_MEMORY_REDUCER_FLAG, NO_TIMEOUT_WARNING_FLAG],
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    this.#exited = once(this.#child, 'exit');
    this.ready = Promise.race([once(this.#child, 'message'), this.#exited]);
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Runs one load; calls must not overlap. Rejects if the process exits or the load fails. */
  async runLoad(options: HttpLoadOptions): Promise<LoadResult> {
    const { urls, connections, requestsOf, leadInMs, measuredMs, startAtMs, signal } = options;
    const { timeoutNs = OPERATION_TIMEOUT_NS } = options;
    const requests = Array.from({ length: connections }, (_, i) => requestsOf(i));
    const seen = Promise.withResolvers<LoadResult>();
    const onMessage = (message: LoadProcessMessage): void => {
      switch (message.type) {
        case 'ready':
          return;
        case 'begin':
        case 'end':
          void Promise.resolve(options[message.type]?.()).then(
            () => this.#sendToChild({ type: 'go' }),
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
    const stop = (): void => this.#sendToChild({ type: 'stop' });
    const lost = (): void => seen.reject(new Error('the load generator exited unexpectedly'));
    this.#child.on('message', onMessage);
    this.#child.once('exit', lost);
    signal?.addEventListener('abort', stop);
    try {
      this.#sendToChild({
        type: 'load',
        request: { urls, requests, leadInMs, measuredMs, startAtMs, timeoutNs },
      });
      if (signal?.aborted === true) stop();
      return await seen.promise;
    } finally {
      this.#child.off('message', onMessage);
      this.#child.off('exit', lost);
      signal?.removeEventListener('abort', stop);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }

  #sendToChild(message: LoadProcessCommand): void {
    // If the child has exited, the pending load is rejected by the exit handler.
    if (this.#child.connected) this.#child.send(message);
  }
}
