import { InvariantError } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import {
  WorkerThreadClient,
  ThreadLostError,
  type ThreadProtocol,
} from '../../lib/threads/thread.ts';
import type { SeedRunSummary } from './run-seed.ts';
import type { ScenarioConstraints } from './swarm/parameters.ts';

/** The protocol of a worker thread that runs a seed and returns its outcome. */
export interface SeedWorkerProtocol extends ThreadProtocol {
  readonly question: {
    readonly seed: string;
    readonly constraints: ScenarioConstraints;
    /** The name of the planted bug, if any. */
    readonly defect: string | undefined;
  };
  readonly answer: SeedRunSummary;
  /** The simulated time that the run has reached, in nanoseconds. */
  readonly progress: number;
}

const WORKER_SCRIPT_URL = new URL('./pool-thread.ts', import.meta.url);
/** The heap limit of a worker. A run holds its history, logs and disks in memory. */
const HEAP_MEBIBYTES_MAX = 1024;
/** The silence after which a worker counts as stuck. It should report every 200 ms. */
const WORKER_SILENCE_TIMEOUT_NS = 120 * SECOND;

export interface SeedWorkerOptions {
  readonly constraints?: ScenarioConstraints | undefined;
  /** The name of the planted bug to search for, if any. */
  readonly defect?: string | undefined;
  /** Replaces the worker program in tests. */
  readonly program?: URL | undefined;
  /** How long a thread may be silent before it counts as stuck. Default 120 s. */
  readonly patienceNs?: number | undefined;
}

/** A worker thread that runs one seed at a time. Disposal terminates it, even during a run. */
export class SeedWorker implements AsyncDisposable {
  readonly #options: SeedWorkerOptions;
  readonly #patienceNs: number;
  readonly #thread: WorkerThreadClient<SeedWorkerProtocol>;

  /** @param onProgress - called with the simulated time of the current run */
  constructor(options: SeedWorkerOptions, onProgress: (simulatedNs: number) => void) {
    this.#options = options;
    this.#patienceNs = options.patienceNs ?? WORKER_SILENCE_TIMEOUT_NS;
    this.#thread = new WorkerThreadClient(options.program ?? WORKER_SCRIPT_URL, {
      name: 'simulate',
      heapMebibytesMax: HEAP_MEBIBYTES_MAX,
      onProgress: (simulatedNs) => {
        this.#thread.setResponseTimeout(this.#patienceNs);
        onProgress(simulatedNs);
      },
    });
  }

  /**
   * Runs one seed.
   *
   * @throws UserError (`infrastructure`, GONG-E158) if the thread dies or is stuck; InvariantError
   *   if the run throws anything but a violation
   */
  async run(seed: string): Promise<SeedRunSummary> {
    const { constraints = {}, defect } = this.#options;
    try {
      return await this.#thread.request({ seed, constraints, defect }, this.#patienceNs);
    } catch (cause) {
      if (!(cause instanceof ThreadLostError)) {
        throw new InvariantError(`seed ${seed} hit a bug in Gong`, { cause });
      }
      throw new UserError({
        kind: 'infrastructure',
        code: 'GONG-E158',
        what: `the worker thread for seed ${seed} died or stopped responding`,
        why: cause.message,
        fix: `run that seed alone: gong sim --seed ${seed}`,
      });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#thread[Symbol.asyncDispose]();
  }
}
