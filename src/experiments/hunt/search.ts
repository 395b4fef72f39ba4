import type { SeededRandomGenerator } from '../../lib/prng.ts';
import { drawSchedule, mutateSchedule, type ScheduleLimits, type TrialFault } from './schedules.ts';

/** The share of schedules that vary an earlier one instead of being drawn anew. */
const MUTATION_PROBABILITY = 0.35;
/** In the first trials every state is new, so their novelty says little. */
const CORPUS_SIZE_MIN = 4;
/** Each later trial lowers the weight of a schedule by this factor, as its states become common. */
const WEIGHT_DECAY = 0.9;
const WEIGHT_MIN = 0.001;

/** Draws fault schedules, and favours variations of those that reached new cluster states. */
export class ScheduleSearch {
  readonly #seen = new Set<string>();
  #rounds: number;
  #corpus: { readonly faults: readonly TrialFault[]; readonly weight: number }[] = [];

  /** @param rounds - the number of schedules that earlier searches have drawn */
  constructor(rounds = 0) {
    this.#rounds = rounds;
  }

  get stateCount(): number {
    return this.#seen.size;
  }

  /** Records the states that a schedule reached, and returns the new ones. */
  remember(faults: readonly TrialFault[], states: readonly string[]): readonly string[] {
    const fresh = states.filter((state) => !this.#seen.has(state));
    for (const state of fresh) this.#seen.add(state);
    this.#corpus = this.#corpus
      .map((one) => ({ ...one, weight: one.weight * WEIGHT_DECAY }))
      .filter(({ weight }) => weight > WEIGHT_MIN);
    if (fresh.length > 0 && faults.length > 1) this.#corpus.push({ faults, weight: fresh.length });
    return fresh;
  }

  drawSchedule(limits: ScheduleLimits, random: SeededRandomGenerator): readonly TrialFault[] {
    const isAllowed = ({ kind, shape }: TrialFault): boolean =>
      limits.faults.some((one) => one.kind === kind && one.shape === shape);
    const parents = this.#corpus.filter(({ faults }) => faults.every(isAllowed));
    let left = random.float() * parents.reduce((sum, { weight }) => sum + weight, 0);
    const parent = parents.find(({ weight }) => (left -= weight) < 0);
    const mutated =
      parent !== undefined &&
      parents.length >= CORPUS_SIZE_MIN &&
      random.float() < MUTATION_PROBABILITY
        ? mutateSchedule(parent.faults, limits, random)
        : [];
    return mutated.length > 0 ? mutated : drawSchedule(limits, this.#rounds++, random);
  }
}
