import type { RaftCoreInput } from '../core/types.ts';

/**
 * Delays proposals so that they enter the core in one step. Group commit already batches while the
 * disk is busy; this delay trades latency for fewer appends when the disk is idle.
 */
export class ProposalBatcher {
  readonly #delayNs: number;
  #waiting: RaftCoreInput[] = [];
  #dueNs = Infinity;

  /** @param delayNs - 0 disables the delay */
  constructor(delayNs: number) {
    this.#delayNs = delayNs;
  }

  get isEnabled(): boolean {
    return this.#delayNs > 0;
  }

  /** The time at which the waiting proposals are due; Infinity if there are none. */
  get dueNs(): number {
    return this.#dueNs;
  }

  get length(): number {
    return this.#waiting.length;
  }

  add(proposal: RaftCoreInput, nowNs: number): void {
    if (this.#waiting.length === 0) this.#dueNs = nowNs + this.#delayNs;
    this.#waiting.push(proposal);
  }

  /** Returns all waiting proposals once the first one is due. */
  takeDue(nowNs: number): readonly RaftCoreInput[] {
    if (nowNs < this.#dueNs) return [];
    const taken = this.#waiting;
    this.#waiting = [];
    this.#dueNs = Infinity;
    return taken;
  }
}
