import { SECOND } from '../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { DrawnRounds } from './rounds.ts';
import type { SearchSpace } from './space.ts';
import { type WorkloadMix, WorkloadRotation } from './workload-rotation.ts';

/** A shorter hunt needs all of its time for the scenarios. */
const DELAY_NS = 120 * SECOND;

/** The plan of a contended trial. */
export const CONTENDED_ROUNDS: DrawnRounds = {
  faults: [],
  isExact: true,
  rounds: [],
  load: 'writes',
  isWriting: true,
  lengthNs: 20 * SECOND,
  needsAudit: false,
  hasClassic: false,
};

/**
 * Gives each workload one contended trial: a closed loop without faults. A race between clients
 * needs many concurrent operations, and a store under dense faults completes few.
 */
export class ContentionTurns {
  readonly #rotation: WorkloadRotation;
  readonly #waiting: Set<string>;
  #wasPreviousContended = false;

  /** @param clients - the value of `--concurrency` */
  constructor(space: SearchSpace, clients: number | undefined) {
    this.#rotation = new WorkloadRotation(space, clients);
    this.#waiting = new Set(space.workloads.flat().map(({ config }) => config.workload.name));
  }

  /** Returns the workloads of the next trial if that trial is contended. Two such trials never follow each other. */
  draw(elapsedNs: number, leftNs: number, random: SeededRandomGenerator): WorkloadMix | undefined {
    const hasTime = elapsedNs >= DELAY_NS && leftNs >= CONTENDED_ROUNDS.lengthNs;
    const isDue = hasTime && !this.#wasPreviousContended && this.#waiting.size > 0;
    this.#wasPreviousContended = isDue;
    if (!isDue) return undefined;
    const mix = this.#rotation.draw(this.#rotation.hasDrawn ? 'any' : 'calibration', random);
    for (const { config } of mix) this.#waiting.delete(config.workload.name);
    return mix;
  }
}
