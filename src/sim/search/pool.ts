import { InvariantError } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { Thread, ThreadLostError } from '../../lib/threads/thread.ts';
import type { SeedThread } from './pool-messages.ts';
import type { SeedOutcome } from './run-seed.ts';
import type { Constraints } from './swarm/swarm.ts';

const PROGRAM = new URL('./pool-thread.ts', import.meta.url);
/** Of a thread's heap: a run holds its history, its logs and its disks. */
const HEAP_MEBIBYTES_MAX = 1024;
/** A thread that works reports several times a second. */
const PATIENCE_NS = 120 * SECOND;

export interface LaneOptions {
  readonly constraints: Constraints;
  /** Name of a planted one. */
  readonly defect: string | undefined;
  /** Called with the simulated time of the run under way. */
  readonly onProgress: (simulatedNs: number) => void;
  /** The threads' program; a test's own. */
  readonly program?: URL | undefined;
  /** How long a thread may be silent before it counts as stuck. Default 120 s. */
  readonly patienceNs?: number | undefined;
}

/** One thread, which runs one seed after the other. Disposal ends it, whatever it does. */
export class Lane implements AsyncDisposable {
  readonly #options: LaneOptions;
  readonly #patienceNs: number;
  readonly #thread: Thread<SeedThread>;

  constructor(options: LaneOptions) {
    this.#options = options;
    this.#patienceNs = options.patienceNs ?? PATIENCE_NS;
    this.#thread = new Thread(options.program ?? PROGRAM, {
      name: 'simulate',
      heapMebibytesMax: HEAP_MEBIBYTES_MAX,
      onProgress: (simulatedNs) => {
        this.#thread.expectAnswer(this.#patienceNs);
        options.onProgress(simulatedNs);
      },
    });
  }

  /**
   * Runs a seed to its end.
   *
   * @throws UserError (`infrastructure`, GONG-E158) when the thread dies or is stuck; InvariantError
   *   when the run throws what is no violation
   */
  async run(seed: string): Promise<SeedOutcome> {
    const { constraints, defect } = this.#options;
    try {
      return await this.#thread.ask({ seed, constraints, defect }, this.#patienceNs);
    } catch (cause) {
      if (!(cause instanceof ThreadLostError)) {
        throw new InvariantError(`seed ${seed} ended by a bug in Gong`, { cause });
      }
      throw new UserError({
        kind: 'infrastructure',
        code: 'GONG-E158',
        what: `the thread that ran seed ${seed} is gone`,
        why: cause.message,
        fix: `see what that seed does: gong sim --seed ${seed}`,
      });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#thread[Symbol.asyncDispose]();
  }
}
