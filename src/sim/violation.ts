import type { NodeId } from '../raft/core/types.ts';

export interface Violation {
  /** The invariant's id, such as `election-safety` or `log-matching`. */
  readonly invariant: string;
  /** The source of the invariant, such as `Raft §5.2, Figure 3`. */
  readonly section: string;
  /** An explanation that names the terms, indexes and nodes involved. */
  readonly sentence: string;
  /** The simulated time of the violation. */
  readonly atNs: number;
  /** The nodes involved. */
  readonly nodes: readonly NodeId[];
}

/** Ends a simulation at the event that violated an invariant. */
export class ViolationError extends Error {
  override readonly name = 'ViolationError';
  readonly violation: Violation;

  constructor(violation: Violation) {
    super(`${violation.invariant}: ${violation.sentence}`);
    this.violation = violation;
  }
}
