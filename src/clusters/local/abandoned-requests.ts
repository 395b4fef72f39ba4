import type { Abandonment } from '../../contracts/machine.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';

const TRUNCATED_SHARE = 0.4;
/** Most protocols send the value last, so half of the cuts fall into this many final bytes. */
const TAIL_BYTES = 4;
const REMEMBERED_LATENCIES = 32;

/** How a connection ends. */
export interface AbandonAction {
  readonly type: 'abandon';
  /** The part of the chunk that the node still receives. */
  readonly bytes: number;
  /** The time from then until the node sees the end. */
  readonly afterMs: number;
  /** If false, the node sees a FIN, as after a timeout of the client. */
  readonly isReset: boolean;
}

/** One fault `disconnect` on the link from the clients to a node. */
export class RequestAbandoner {
  truncated = 0;
  delivered = 0;
  readonly #probability: number;
  readonly #random: SeededRandomGenerator;
  readonly #latenciesMs: number[] = [0];
  #responses = 0;

  constructor({ probability, seed }: Abandonment) {
    this.#probability = probability;
    this.#random = makeRandom(seed);
  }

  /** @param latencyMs - the time from the last chunk of a request to the first of its response */
  recordResponse(latencyMs: number): void {
    this.#latenciesMs[this.#responses++ % REMEMBERED_LATENCIES] = latencyMs;
  }

  /** Draws for one chunk of a request. The end falls anywhere into the time that the node needs for a request. */
  draw(length: number): AbandonAction | undefined {
    const random = this.#random;
    if (random.float() >= this.#probability) return undefined;
    const isTruncated = length > 1 && random.float() < TRUNCATED_SHARE;
    this[isTruncated ? 'truncated' : 'delivered']++;
    const missingMax = Math.min(length - 1, random.pick([TAIL_BYTES, Infinity]));
    // Writes are the slower requests, and only they can damage data.
    const latencyMs = Math.max(random.pick(this.#latenciesMs), random.pick(this.#latenciesMs));
    return {
      type: 'abandon',
      bytes: isTruncated ? length - random.integer(1, missingMax) : length,
      afterMs: random.float() * latencyMs,
      isReset: random.float() < 0.5,
    };
  }
}
