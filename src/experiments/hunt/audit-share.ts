import type { ClusterEvent } from '../../results/cluster-log.ts';

const AUDIT_SHARE_MAX = 0.2;

/** Decides which trials end with an audit, so that audits take at most a fifth of the search. */
export class AuditShare {
  /** The budget of the hunt, for all trials that run at once. */
  readonly #capacityNs: number;
  /** The expected time of each audit that has not ended, by the seed of its trial. */
  readonly #reservedNs = new Map<string | undefined, number>();
  #spentNs = 0;
  #plannedNs = 0;
  #measuredNs: number | undefined;

  constructor(capacityNs: number) {
    this.#capacityNs = capacityNs;
  }

  /** The duration of the last audit. */
  get measuredNs(): number | undefined {
    return this.#measuredNs;
  }

  /**
   * Accounts for a trial, and returns whether its audit fits.
   *
   * @param trial.isUrgent - whether the audit may use the share of later trials
   */
  admit(trial: {
    readonly seed: string;
    readonly lengthNs: number;
    readonly auditNs: number;
    readonly isUrgent: boolean;
  }): boolean {
    const { seed, lengthNs, auditNs, isUrgent } = trial;
    this.#plannedNs += lengthNs;
    const neededNs = this.#reservedNs
      .values()
      .reduce((sum, ns) => sum + ns, this.#spentNs + auditNs);
    const searchNs = isUrgent ? Infinity : this.#plannedNs + neededNs;
    if (neededNs > AUDIT_SHARE_MAX * Math.min(searchNs, this.#capacityNs)) return false;
    this.#reservedNs.set(seed, auditNs);
    return true;
  }

  learn(seed: string | undefined, events: readonly ClusterEvent[]): void {
    this.#reservedNs.delete(seed);
    const timeOf = (stage: string): number | undefined =>
      events.find((one) => one.type === 'stage' && one.stage === stage)?.time;
    // An audit also lengthens the final reads.
    const [startNs, endNs] = [timeOf('audit') && timeOf('final-reads'), timeOf('down')];
    if (startNs === undefined || endNs === undefined) return;
    this.#measuredNs = endNs - startNs;
    this.#spentNs += this.#measuredNs;
  }
}
