import type { Conversation } from '../../lib/threads/thread.ts';
import type { SeedOutcome } from './run-seed.ts';
import type { Constraints } from './swarm/swarm.ts';

/** A thread of the pool runs a seed and says how that ended. */
export interface SeedThread extends Conversation {
  readonly question: {
    readonly seed: string;
    readonly constraints: Constraints;
    /** Name of a planted one. */
    readonly defect: string | undefined;
  };
  readonly answer: SeedOutcome;
  /** Simulated time that the run has reached, in nanoseconds. */
  readonly progress: number;
}
