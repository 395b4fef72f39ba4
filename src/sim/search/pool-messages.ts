import type { ThreadProtocol } from '../../lib/threads/thread.ts';
import type { SeedOutcome } from './run-seed.ts';
import type { Constraints } from './swarm/swarm.ts';

/** The protocol of a worker thread that runs a seed and returns its outcome. */
export interface SeedThread extends ThreadProtocol {
  readonly question: {
    readonly seed: string;
    readonly constraints: Constraints;
    /** The name of the planted bug, if any. */
    readonly defect: string | undefined;
  };
  readonly answer: SeedOutcome;
  /** The simulated time that the run has reached, in nanoseconds. */
  readonly progress: number;
}
