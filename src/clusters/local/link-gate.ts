import type { LinkDelay, LinkTraffic } from '../../contracts/cluster.ts';
import { assert } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { RequestAbandoner } from './abandoned-requests.ts';
import type { NoiseAction, NoiseSource } from './link-noise.ts';

/** The counters that a proxy can measure. Only the kernel sees packets. */
type TrafficCounterName = Exclude<keyof LinkTraffic, 'lostPackets' | `${string}Messages`>;

/** One direction of a link, shared by all of its connections. */
export interface LinkDirectionState {
  /** On a throttled link, the `performance.now()` time at which this direction becomes idle. */
  freeMs: number;
}

/** A bandwidth limit. Throttles are compared by object identity. */
export interface Throttle {
  readonly bytesPerSecond: number;
}

/** A fault that loses responses, at most one in `everyNs`. Losses are compared by object identity. */
export interface ResponseLoss {
  readonly everyNs: number;
}

/** The active faults of a link, and its traffic counters. */
export class LinkFaultState {
  /** The number of active cuts. */
  #cutCount = 0;
  readonly #delays = new Set<LinkDelay>();
  /** The longest active delay. */
  #delay: LinkDelay | undefined;
  readonly #throttles = new Set<Throttle>();
  /** The `performance.now()` time from which each loss takes its next response. */
  readonly #responseLosses = new Map<ResponseLoss, number>();
  readonly #noiseSources = new Set<NoiseSource>();
  /** The active faults `disconnect`, of which the oldest acts. */
  abandoners: readonly RequestAbandoner[] = [];
  /** The directions to the destination node and back. */
  readonly forth: LinkDirectionState = { freeMs: 0 };
  readonly back: LinkDirectionState = { freeMs: 0 };
  readonly #counters = {
    forwardedBytes: 0,
    heldBytes: 0,
    delayedBytes: 0,
    throttledBytes: 0,
    connections: 0,
    resets: 0,
    lostResponses: 0,
    noiseHolds: 0,
    noiseResets: 0,
  };

  readonly #baseDelayNs: number;

  /** @param baseDelayNs - the delay of each direction without faults */
  constructor(baseDelayNs: number) {
    this.#baseDelayNs = baseDelayNs;
  }

  get isOpen(): boolean {
    return this.#cutCount === 0;
  }

  get hasActiveDelay(): boolean {
    return this.#delay !== undefined || this.#baseDelayNs > 0;
  }

  /** Adds a cut. Returns whether the link was open before. */
  addCut(): boolean {
    this.#cutCount += 1;
    return this.#cutCount === 1;
  }

  /** Removes a cut. Returns whether the link is now open. */
  removeCut(): boolean {
    assert(this.#cutCount > 0, 'cannot heal a link that is not cut');
    this.#cutCount -= 1;
    return this.isOpen;
  }

  /** Adds a delay. Delays are compared by object identity. */
  addDelay(delay: LinkDelay): void {
    this.#delays.add(delay);
    this.#delay = findLongestDelay(this.#delays);
  }

  removeDelay(delay: LinkDelay): void {
    this.#delays.delete(delay);
    this.#delay = findLongestDelay(this.#delays);
  }

  /** Returns the `performance.now()` time at which new data is due without faults, or 0 for now. */
  baseDeliveryTimeMs(): number {
    return this.#baseDelayNs === 0 ? 0 : performance.now() + this.#baseDelayNs / MILLISECOND;
  }

  /** Returns the `performance.now()` time until which a fault delays new data, or 0 if none does. */
  drawDeliveryTimeMs(): number {
    if (this.#delay === undefined) return 0;
    const { delayNs, jitterNs } = this.#delay;
    const waitNs = this.#baseDelayNs + delayNs + (2 * Math.random() - 1) * jitterNs;
    return performance.now() + waitNs / MILLISECOND;
  }

  /** Returns the upper bound of `drawDeliveryTimeMs`, with maximum jitter. */
  latestDeliveryTimeMs(): number {
    if (this.#delay === undefined) return 0;
    return (
      performance.now() +
      (this.#baseDelayNs + this.#delay.delayNs + this.#delay.jitterNs) / MILLISECOND
    );
  }

  addThrottle(throttle: Throttle): void {
    this.#throttles.add(throttle);
  }

  removeThrottle(throttle: Throttle): void {
    this.#throttles.delete(throttle);
    // The busy time was computed with the removed limit, so discard it.
    for (const lane of [this.forth, this.back]) lane.freeMs = 0;
  }

  /** The lowest active bandwidth limit, or undefined if there is none. */
  get bytesPerSecond(): number | undefined {
    return this.#throttles.size === 0
      ? undefined
      : Math.min(...[...this.#throttles].map(({ bytesPerSecond }) => bytesPerSecond));
  }

  addResponseLoss(loss: ResponseLoss): void {
    this.#responseLosses.set(loss, 0);
  }

  removeResponseLoss(loss: ResponseLoss): void {
    this.#responseLosses.delete(loss);
  }

  get losesResponses(): boolean {
    return this.#responseLosses.size > 0;
  }

  /** Returns whether a response that begins now is lost, and counts it if so. */
  takeResponse(): boolean {
    const nowMs = performance.now();
    const [loss] = [...this.#responseLosses].find(([, dueMs]) => dueMs <= nowMs) ?? [];
    if (loss === undefined) return false;
    this.#responseLosses.set(loss, nowMs + loss.everyNs / MILLISECOND);
    this.#counters.lostResponses += 1;
    return true;
  }

  addNoise(source: NoiseSource): void {
    this.#noiseSources.add(source);
  }

  removeNoise(source: NoiseSource): void {
    this.#noiseSources.delete(source);
  }

  /** Returns and counts the action for a chunk that is due. The oldest fault that acts decides. */
  drawNoise(): NoiseAction | undefined {
    for (const source of this.#noiseSources) {
      const action = source.draw();
      if (action === undefined) continue;
      this.#counters[action.type === 'hold' ? 'noiseHolds' : 'noiseResets'] += 1;
      return action;
    }
    return undefined;
  }

  addToCounter(counter: TrafficCounterName, amount: number): void {
    this.#counters[counter] += amount;
  }

  traffic(): LinkTraffic {
    return { ...this.#counters };
  }
}

function findLongestDelay(delays: Iterable<LinkDelay>): LinkDelay | undefined {
  return [...delays].toSorted((a, b) => b.delayNs - a.delayNs || b.jitterNs - a.jitterNs)[0];
}
