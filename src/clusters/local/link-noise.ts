import type { LinkNoise } from '../../contracts/cluster.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';

const HOLD_MS_MIN = 2;

/** What noise does to the connection of a chunk. */
export type NoiseAction =
  /** The chunk, and everything behind it, waits for this time or for the heal of `source`. */
  | { readonly type: 'hold'; readonly holdMs: number; readonly source: NoiseSource }
  | { readonly type: 'reset-before' | 'reset-after' };

/**
 * One noise fault on one link. The same seed gives the same sequence of actions, but the chunk that
 * meets each action depends on the timing of the nodes.
 */
export class NoiseSource {
  readonly #probability: number;
  readonly #holdMsMax: number;
  readonly #random: SeededRandomGenerator;

  constructor({ probability, holdNsMax, seed }: LinkNoise) {
    this.#probability = probability;
    this.#holdMsMax = holdNsMax / MILLISECOND;
    this.#random = makeRandom(seed);
  }

  /** Draws for one chunk. Half of the actions are holds, whose lengths are log-uniform. */
  draw(): NoiseAction | undefined {
    if (this.#random.float() >= this.#probability) return undefined;
    const type = this.#random.pick(['hold', 'hold', 'reset-before', 'reset-after'] as const);
    if (type !== 'hold') return { type };
    const holdMs = HOLD_MS_MIN * (this.#holdMsMax / HOLD_MS_MIN) ** this.#random.float();
    return { type, holdMs, source: this };
  }
}
