import { SECOND } from '../../lib/duration.ts';

/** The share of the time that one group of trials may plan for. Trials overrun, and 40 % is the limit. */
const GROUP_SHARE_MAX = 0.36;
/** The expected time of a trial beyond its faults. */
const OVERHEAD_NS = 5 * SECOND;

/** Keeps one group of trials from taking most of a hunt, which shares alone cannot do in a short one. */
export class TimeAllowance<Trial> {
  readonly #expectedNs: number;
  readonly #running = new Map<Trial, { readonly group: string; readonly ns: number }>();
  readonly #spentNs = new Map<string, number>();

  /** @param expectedNs - the time that all trials of the hunt will take together */
  constructor(expectedNs: number) {
    this.#expectedNs = expectedNs;
  }

  /** Returns the time that remains for the faults of a further trial of the group. */
  findLeftNs(group: string): number {
    const totalNs = this.#spentNs.values().reduce((sum, ns) => sum + ns, 0);
    const allowedNs = GROUP_SHARE_MAX * Math.max(this.#expectedNs, totalNs);
    return allowedNs - (this.#spentNs.get(group) ?? 0) - OVERHEAD_NS;
  }

  /** @param lengthNs - the planned time of the faults */
  begin(trial: Trial, group: string, lengthNs: number): void {
    const ns = lengthNs + OVERHEAD_NS;
    this.#running.set(trial, { group, ns });
    this.#add(group, ns);
  }

  /** Replaces the expected time of a trial with the measured one. */
  end(trial: Trial, tookNs: number): void {
    const expected = this.#running.get(trial);
    this.#running.delete(trial);
    if (expected !== undefined) this.#add(expected.group, tookNs - expected.ns);
  }

  #add(group: string, ns: number): void {
    this.#spentNs.set(group, (this.#spentNs.get(group) ?? 0) + ns);
  }
}
