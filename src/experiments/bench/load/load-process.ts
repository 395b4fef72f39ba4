import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { defined } from '../../../lib/assert.ts';
import { UserError } from '../../../lib/user-error.ts';
import type { GeneratorSetup, JobResult, LoadJob, LoadWorker } from './generator.ts';
import {
  decodeError,
  decodeResult,
  type EncodedResult,
  HEARTBEAT_INTERVAL_MS,
  type LoadProcessCommand,
  type LoadProcessMessage,
  type LoadRequest,
  type TargetRecipe,
} from './load-protocol.ts';
import type { LoadTiming } from './load-timing.ts';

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

/** The time that a child gets to stop the processes of its driver. */
const EXIT_TIMEOUT_MS = 5000;
/** A child is blocked after this many missed heartbeats. A suspension of Gong counts as one. */
const MISSED_HEARTBEATS_MAX = 30;

/**
 * Runs a `LoadGenerator` in a dedicated process, so that other work cannot delay it. The process is
 * reused for all measurements, which keeps its code JIT-compiled. Calls must not overlap, and they
 * reject if the process exits.
 */
export class LoadProcess implements LoadWorker, AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;
  readonly #opened: Promise<unknown>;

  /** Starts to load the target at once, because that competes for the CPU. */
  constructor(recipe: TargetRecipe) {
    this.#child = fork(LOAD_PROCESS_ENTRY_URL, {
      execArgv: [NO_PARALLEL_GC_FLAG, NO_MEMORY_REDUCER_FLAG, NO_TIMEOUT_WARNING_FLAG],
      serialization: 'advanced',
      // Ctrl-C must reach only the parent, which decides when to stop.
      detached: true,
      // The output of a target file must not mix with that of --json.
      stdio: ['ignore', 2, 'inherit', 'ipc'],
    });
    this.#exited = once(this.#child, 'exit');
    this.#opened = this.#request({ type: 'open', recipe });
    // `setUp` reports a failure.
    this.#opened.catch(() => {});
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** @param logDir - the directory for the logs of a driver */
  async setUp(setup: GeneratorSetup, logDir: string): Promise<void> {
    await this.#opened;
    await this.#request({ type: 'setup', setup, logDir });
  }

  async prepare(job: LoadJob): Promise<void> {
    await this.#request({ type: 'prepare', job });
  }

  async run(job: LoadJob, timing: LoadTiming): Promise<JobResult> {
    const { leadInMs, measuredMs, startAtMs } = timing;
    const time = { leadInMs, measuredMs, startAtMs };
    const result = await this.#request({ type: 'run', job, time }, timing);
    return decodeResult(defined(result, 'a load has no result'));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _timer = setTimeout(() => this.#child.kill('SIGKILL'), EXIT_TIMEOUT_MS);
    if (this.#child.connected) this.#child.disconnect();
    await this.#exited;
  }

  async #request(
    request: LoadRequest,
    callbacks: Pick<LoadTiming, 'begin' | 'end' | 'onProgress' | 'signal'> = {},
  ): Promise<EncodedResult | undefined> {
    const { signal } = callbacks;
    const response = Promise.withResolvers<EncodedResult | undefined>();
    let missed = 0;
    // A child sends no heartbeat while it loads its code.
    using _watch = setInterval(() => {
      if (request.type === 'open' || ++missed <= MISSED_HEARTBEATS_MAX) return;
      response.reject(lostWorkerError(`it has been blocked for ${MISSED_HEARTBEATS_MAX} s`));
      this.#child.kill('SIGKILL');
    }, HEARTBEAT_INTERVAL_MS);
    const onMessage = (message: LoadProcessMessage): void => {
      missed = 0;
      if (message.type === 'heartbeat') return;
      if (message.type === 'progress') return callbacks.onProgress?.(message.sample);
      if (message.type === 'done') return response.resolve(message.result);
      if (message.type === 'failed') return response.reject(decodeError(message.error));
      Promise.resolve(callbacks[message.type]?.()).then(
        () => this.#sendToChild({ type: 'go' }),
        response.reject,
      );
    };
    const stop = (): void => this.#sendToChild({ type: 'stop' });
    const lost = (): void => {
      const { signalCode, exitCode } = this.#child;
      response.reject(lostWorkerError(`it has exited with ${signalCode ?? `code ${exitCode}`}`));
    };
    this.#exited.then(lost, response.reject);
    this.#child.on('message', onMessage);
    signal?.addEventListener('abort', stop);
    try {
      this.#sendToChild(request);
      if (signal?.aborted === true) stop();
      return await response.promise;
    } finally {
      this.#child.off('message', onMessage);
      signal?.removeEventListener('abort', stop);
    }
  }

  #sendToChild(message: LoadProcessCommand): void {
    // If the child has exited, the pending request is rejected by the exit handler.
    if (this.#child.connected) this.#child.send(message, () => {});
  }
}

function lostWorkerError(why: string): UserError {
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E791',
    what: 'a worker process of the load generator was lost',
    why,
    fix: 'check that the client neither blocks nor exits its process, and that the machine has enough memory for --workers',
  });
}
