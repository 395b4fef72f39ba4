import { assert } from '../lib/assert.ts';
import type { Simulation } from './simulation.ts';

/**
 * The monotonic clock of one machine. It may drift and jump ahead, but never goes back. It keeps
 * running while the node's process is down.
 */
export class NodeClock {
  readonly #sim: Simulation;
  /** The simulation time and the local time at the last rate change. */
  #simNs = 0;
  #localNs: number;
  readonly #drifts = new Set<{ readonly partsPerMillion: number }>();
  #rate = 1;
  readonly #boundPpm: number;

  /**
   * @param originNs - the initial reading, which is arbitrary
   * @param boundPpm - the limit on the total drift; unbounded by default
   */
  constructor(sim: Simulation, originNs: number, boundPpm: number = Infinity) {
    this.#sim = sim;
    this.#boundPpm = boundPpm;
    this.#localNs = originNs;
  }

  now(): number {
    return this.#localTimeAt(this.#sim.now());
  }

  /** Returns the earliest simulation time from now at which this clock reaches `localNs`. */
  toSimulationTime(localNs: number): number {
    const aheadNs = Math.ceil((localNs - this.#localNs) / this.#rate);
    let atNs = Math.max(this.#sim.now(), this.#simNs + Math.max(0, aheadNs));
    // Rounding may leave the result a nanosecond short.
    while (this.#localTimeAt(atNs) < localNs) atNs += 1;
    return atNs;
  }

  /**
   * Adds a drift and returns a function that removes it. Drifts add up, but the clock never runs
   * slower than a tenth of simulation time.
   *
   * @param partsPerMillion - positive for a fast clock
   */
  addDrift(partsPerMillion: number): () => void {
    const drift = { partsPerMillion };
    this.#drifts.add(drift);
    this.#updateDriftRate();
    return () => {
      if (this.#drifts.delete(drift)) this.#updateDriftRate();
    };
  }

  jumpAhead(aheadNs: number): void {
    assert(aheadNs >= 0, 'a monotonic clock cannot jump backwards');
    assert(this.#boundPpm === Infinity, 'a clock with a drift bound cannot jump');
    this.#localNs += aheadNs;
  }

  #localTimeAt(simNs: number): number {
    return Math.floor(this.#localNs + (simNs - this.#simNs) * this.#rate);
  }

  #updateDriftRate(): void {
    let sum = 0;
    for (const { partsPerMillion } of this.#drifts) sum += partsPerMillion;
    this.#localNs = this.now();
    this.#simNs = this.#sim.now();
    const bounded = Math.max(-this.#boundPpm, Math.min(this.#boundPpm, sum));
    this.#rate = Math.max(0.1, 1 + bounded / 1e6);
  }
}
