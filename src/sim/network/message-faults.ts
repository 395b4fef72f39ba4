import type { SeededRandomGenerator } from '../../lib/prng.ts';

/**
 * Random per-message faults on a link. Raft messages may be lost, duplicated and reordered.
 * Forwarded client requests and their responses are never duplicated, as the driver's `Network`
 * port guarantees.
 */
export interface MessageFaultRates {
  /** The three rates are per-message probabilities from 0 to 1. */
  readonly lossRate: number;
  readonly duplicateRate: number;
  readonly reorderRate: number;
  /** The maximum extra delay of a reordered message or a duplicate. */
  readonly lateNsMax: number;
}

/** The faults drawn for one message. */
export interface DrawnMessageFaults {
  readonly isLost: boolean;
  /** The extra delay of the duplicate, or undefined if there is none. */
  readonly copyLateNs: number | undefined;
  /** The extra delay of a reordered message, or undefined if it stays in order. */
  readonly lateNs: number | undefined;
}

const NO_MESSAGE_FAULTS: DrawnMessageFaults = {
  isLost: false,
  copyLateNs: undefined,
  lateNs: undefined,
};

/** The active message faults of one link, each with its own PRNG stream. */
export class ActiveMessageFaults {
  readonly #troubles = new Map<MessageFaultRates, SeededRandomGenerator>();

  /** Returns a function that removes the fault. `random` must serve only this fault and link. */
  addFault(trouble: MessageFaultRates, random: SeededRandomGenerator): () => void {
    const own = { ...trouble };
    this.#troubles.set(own, random);
    return () => void this.#troubles.delete(own);
  }

  drawMessageOutcome(mayArriveTwice: boolean): DrawnMessageFaults {
    if (this.#troubles.size === 0) return NO_MESSAGE_FAULTS;
    let fate = NO_MESSAGE_FAULTS;
    for (const [{ lossRate, duplicateRate, reorderRate, lateNsMax }, random] of this.#troubles) {
      // Draw the same count of numbers for every message, whatever the outcome.
      const isLost = random.float() < lossRate;
      const isDuplicated = random.float() < duplicateRate && mayArriveTwice;
      const isReordered = random.float() < reorderRate;
      const [copyLateNs, lateNs] = [random.integer(0, lateNsMax), random.integer(0, lateNsMax)];
      fate = {
        isLost: isLost || fate.isLost,
        copyLateNs: isDuplicated ? copyLateNs : fate.copyLateNs,
        lateNs: isReordered ? lateNs : fate.lateNs,
      };
    }
    return fate;
  }
}
