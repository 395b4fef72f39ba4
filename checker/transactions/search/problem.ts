import type { Link } from '../cycles.ts';
import type { Edges } from '../edges.ts';

/** The last write of a transaction to a key. */
export interface Write {
  readonly key: number;
  readonly value: number;
  readonly writer: number;
  /** The other transactions that read it. */
  readonly readers: readonly number[];
}

/** Writes whose order is unknown, and all that is known about their transactions. */
export interface Problem {
  /** The dependencies that hold in every order. */
  readonly edges: Edges;
  /** The writes of each key. */
  readonly groups: readonly (readonly Write[])[];
  /** When each transaction began and ended. These only guide the search; `edges` constrains it. */
  readonly invoke: Int32Array;
  readonly complete: Int32Array;
}

/** The claim that one write to a key took effect before another. */
export interface Claim {
  readonly first: Write;
  readonly second: Write;
  /** The cycle that the opposite order would close. Undefined when the claim is a guess. */
  readonly otherwise: Cycle | undefined;
  /** The numbers of the guesses that it rests on, ascending. A guess rests on itself. */
  readonly guesses: readonly number[];
  /** Maintained by `ClaimMemory`. */
  references: number;
}

/** An edge, with the claim that it follows from unless it holds in every order. */
export interface ClaimedLink extends Link {
  readonly claim?: Claim | undefined;
}

export type Cycle = readonly ClaimedLink[];
