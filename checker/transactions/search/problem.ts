import type { CycleEdge } from '../cycles.ts';
import type { DependencyEdges } from '../edges.ts';
import type { PackedLists } from '../packed-lists.ts';

/** Columns that are indexed by the number of a write. */
export interface WriteTable {
  /** The row of the operation in the history. */
  readonly row: Int32Array;
  readonly writer: Int32Array;
  /** The other transactions that read the value. */
  readonly readers: PackedLists;
}

/** The input of the write-order search: the unordered writes and their known dependencies. */
export interface WriteOrderProblem {
  /** The dependencies that hold in every order. */
  readonly edges: DependencyEdges;
  readonly writes: WriteTable;
  /** For each key: the last write of each of its writers. */
  readonly groups: PackedLists;
  /** The start and end of each transaction, used only as a search heuristic. */
  readonly invoke: Int32Array;
  readonly complete: Int32Array;
}

/** The claim that one write to a key took effect before another. */
export interface WriteOrderClaim {
  /** Both are numbers in the `WriteTable`. */
  readonly first: number;
  readonly second: number;
  /** The cycle that the opposite order would create, or undefined if the claim is a guess. */
  readonly otherwise: ClaimedEdgeCycle | undefined;
  /** The ascending numbers of the guesses that the claim depends on. A guess depends on itself. */
  readonly guesses: readonly number[];
  /** The reference count, maintained by `ClaimMemoryEstimator`. */
  references: number;
}

/** An edge, with the claim that implies it unless it holds in every write order. */
export interface EdgeWithOrderClaim extends CycleEdge {
  readonly claim?: WriteOrderClaim | undefined;
}

export type ClaimedEdgeCycle = readonly EdgeWithOrderClaim[];
