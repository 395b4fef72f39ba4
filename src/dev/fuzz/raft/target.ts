import type fc from 'fast-check';

export type ArbitraryValueType<A> = A extends fc.Arbitrary<infer T> ? T : never;

export interface FuzzOptions {
  readonly inputs: number;
  readonly seed: number;
  /** The fast-check path of a failure to reproduce. */
  readonly path?: string | undefined;
}

export interface FuzzReport {
  readonly inputs: number;
  /** The number of inputs with each outcome. */
  readonly counts: Readonly<Record<string, number>>;
}

/** Fuzzes one input of the node, and throws with the smallest failing case and its seed. */
export type FuzzerFunction = (options: FuzzOptions) => Promise<FuzzReport>;

export class OutcomeTally {
  readonly counts: Record<string, number> = {};

  incrementCount(name: string, count: number = 1): void {
    this.counts[name] = (this.counts[name] ?? 0) + count;
  }
}
