import type { StaleRead } from './stale-read.ts';

/**
 * The stale reads of a history in invocation order. A replica that lags makes all its reads stale, so
 * the description of a read is created only when it is needed.
 */
export class StaleReadList<Described> implements Iterable<Described> {
  /** How far each read was behind. */
  readonly ages: readonly Pick<StaleRead, 'lateNs' | 'versionsBehind'>[];
  readonly #reads: readonly StaleRead[];
  readonly #describe: (read: StaleRead) => Described;

  constructor(reads: readonly StaleRead[], describe: (read: StaleRead) => Described) {
    this.ages = this.#reads = reads;
    this.#describe = describe;
  }

  get length(): number {
    return this.#reads.length;
  }

  [Symbol.iterator](): IteratorObject<Described> {
    return this.#reads.values().map(this.#describe);
  }

  /** Returns the stalest reads, worst first. Without timestamps, the versions decide. */
  listWorst(count: number): readonly Described[] {
    return this.#reads
      .toSorted((a, b) => (b.lateNs ?? b.versionsBehind) - (a.lateNs ?? a.versionsBehind))
      .slice(0, count)
      .map(this.#describe);
  }
}
