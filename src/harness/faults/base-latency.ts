import { listDelayedLinks, type RoundTrips } from '../../contracts/round-trips.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import type { FinishedOperation } from '../recorder.ts';

/** The median of so few samples ignores a wait for an election, but soon reflects a new leader. */
const SAMPLES_MAX = 5;

/** Returns the time that an operation would have taken without a fault. */
export type BaseLatency = (operation: FinishedOperation) => number;

/**
 * Measures the latency that round-trip times cause, which is no evidence of a fault. That latency
 * depends on the node, the function and the current leader, so it cannot be computed.
 */
export class BaseLatencyTracker {
  readonly #samples = new Map<string, number[]>();
  /** Applies until a node has served the function without a fault. */
  readonly #assumedNs: number;

  private constructor(assumedNs: number) {
    this.#assumedNs = assumedNs;
  }

  /** Returns undefined if no link has a delay. */
  static create(roundTrips: RoundTrips | undefined): BaseLatencyTracker | undefined {
    const times = listDelayedLinks(roundTrips).map(({ roundTripNs }) => roundTripNs);
    return times.length === 0 ? undefined : new BaseLatencyTracker(Math.min(...times));
  }

  /** @param operation - must overlap no fault */
  record(operation: FinishedOperation): void {
    if (operation.completion.type !== 'ok') return;
    const samples = getOrCreate(this.#samples, keyOf(operation), () => []);
    if (samples.push(operation.completedNs - operation.invokedNs) > SAMPLES_MAX) samples.shift();
  }

  snapshot(): BaseLatency {
    const medians = new Map<string, number | undefined>();
    for (const [key, samples] of this.#samples)
      medians.set(key, samples.toSorted((a, b) => a - b)[Math.floor((samples.length - 1) / 2)]);
    return (operation) => medians.get(keyOf(operation)) ?? this.#assumedNs;
  }
}

function keyOf({ node, invocation }: FinishedOperation): string {
  return `${node} ${invocation.f}`;
}
