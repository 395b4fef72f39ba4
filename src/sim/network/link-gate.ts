import type { LinkDelay, LinkTraffic } from '../../contracts/cluster.ts';
import { assert } from '../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { Simulation } from '../simulation.ts';

/** A message or a control packet in flight on a link. */
export interface Packet {
  /** The payload size, which is 0 for control packets. */
  readonly size: number;
  /** Draws the arrival time for a packet that is sent now. */
  drawArrivalTimeNs(): number;
  /** Delivers the packet and returns whether it was accepted. */
  deliver(): boolean;
  /** Called when a cut holds the packet. Returns false if the packet is dropped instead. */
  holdAtCutLink(): boolean;
}

interface DelayedPacket {
  readonly packet: Packet;
  dueNs: number;
  /** False if the packet was released early because the delay ended. */
  isDelayed: boolean;
}

/**
 * Applies the delays and cuts of a link and counts its traffic. A packet first waits for the delay,
 * then travels, and is held at the far end while the link is cut. Thus nothing crosses a cut, not
 * even packets already in flight.
 */
export class LinkTrafficShaper {
  readonly #sim: Simulation;
  readonly #random: SeededRandomGenerator;
  /** The number of active cuts. */
  #cuts = 0;
  readonly #delays = new Set<LinkDelay>();
  /** The longest active delay. */
  #delay: LinkDelay | undefined;
  /** The delayed packets, in arrival order. */
  #waiting: DelayedPacket[] = [];
  #pumpsAtNs = Infinity;
  #held: { readonly packet: Packet; readonly isDelayed: boolean }[] = [];
  readonly #counters = {
    forwardedBytes: 0,
    heldBytes: 0,
    delayedBytes: 0,
    connections: 0,
    resets: 0,
  };

  /** @param random - draws the jitter of slow links */
  constructor(sim: Simulation, random: SeededRandomGenerator) {
    this.#sim = sim;
    this.#random = random;
  }

  get isUncut(): boolean {
    return this.#cuts === 0;
  }

  get trafficCounters(): LinkTraffic {
    return { ...this.#counters };
  }

  incrementCounter(what: 'connections' | 'resets'): void {
    this.#counters[what] += 1;
  }

  sendPacket(packet: Packet): void {
    if (this.#delay === undefined && this.#waiting.length === 0)
      this.#scheduleArrival(packet, false);
    else {
      this.#waiting.push({
        packet,
        dueNs: this.#drawReleaseTimeNs(),
        isDelayed: this.#delay !== undefined,
      });
      this.#releaseDuePackets();
    }
  }

  addCut(): void {
    this.#cuts += 1;
  }

  /**
   * Removes one cut. After the last one, held packets are delivered immediately and in order.
   *
   * @param beforeRelease - called after the link opens and before any packet is released
   */
  removeCut(beforeRelease: () => void): void {
    assert(this.#cuts > 0, 'cannot heal a link that is not cut');
    this.#cuts -= 1;
    if (!this.isUncut) return;
    beforeRelease();
    const held = this.#held;
    this.#held = [];
    for (const { packet, isDelayed } of held) this.#deliverPacket(packet, isDelayed);
  }

  /** @param delay - identified by object identity */
  addDelay(delay: LinkDelay): void {
    this.#delays.add(delay);
    this.#delay = longestDelay(this.#delays);
  }

  /** Removes a delay. Waiting packets are then due no later than a newly sent one. */
  removeDelay(delay: LinkDelay): void {
    this.#delays.delete(delay);
    this.#delay = longestDelay(this.#delays);
    const { delayNs, jitterNs } = this.#delay ?? { delayNs: 0, jitterNs: 0 };
    const latestNs = this.#sim.now() + delayNs + jitterNs;
    for (const waiting of this.#waiting) {
      if (waiting.dueNs <= latestNs) continue;
      waiting.dueNs = latestNs;
      waiting.isDelayed = this.#delay !== undefined;
    }
    this.#releaseDuePackets();
  }

  #drawReleaseTimeNs(): number {
    const nowNs = this.#sim.now();
    if (this.#delay === undefined) return nowNs;
    const { delayNs, jitterNs } = this.#delay;
    return nowNs + delayNs + this.#random.integer(-jitterNs, jitterNs);
  }

  /** Releases the waiting packets that are due, in order. */
  #releaseDuePackets(): void {
    const nowNs = this.#sim.now();
    let gone = 0;
    for (const { packet, dueNs, isDelayed } of this.#waiting) {
      if (dueNs > nowNs) break;
      this.#scheduleArrival(packet, isDelayed);
      gone += 1;
    }
    if (gone > 0) this.#waiting = this.#waiting.slice(gone);
    const next = this.#waiting[0];
    if (next === undefined || this.#pumpsAtNs <= next.dueNs) return;
    const atNs = next.dueNs;
    this.#pumpsAtNs = atNs;
    this.#sim.scheduleAt(atNs, () => {
      if (this.#pumpsAtNs === atNs) this.#pumpsAtNs = Infinity;
      this.#releaseDuePackets();
    });
  }

  #scheduleArrival(packet: Packet, isDelayed: boolean): void {
    this.#sim.scheduleAt(packet.drawArrivalTimeNs(), () => {
      if (this.isUncut) return this.#deliverPacket(packet, isDelayed);
      if (!packet.holdAtCutLink()) return;
      this.#counters.heldBytes += packet.size;
      this.#held.push({ packet, isDelayed });
    });
  }

  #deliverPacket(packet: Packet, isDelayed: boolean): void {
    if (!packet.deliver()) return;
    this.#counters.forwardedBytes += packet.size;
    if (isDelayed) this.#counters.delayedBytes += packet.size;
  }
}

function longestDelay(delays: Iterable<LinkDelay>): LinkDelay | undefined {
  return [...delays].toSorted((a, b) => b.delayNs - a.delayNs || b.jitterNs - a.jitterNs)[0];
}
