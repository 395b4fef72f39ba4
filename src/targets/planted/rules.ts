/** How the store keeps transactions apart. A planted store changes a few of these. */
export interface Rules {
  /** A transaction reads the state in which it began, or the newest one. */
  readonly reads: 'snapshot' | 'newest';
  /** Writes become visible together at the commit, or each at once. */
  readonly writes: 'at-commit' | 'in-place';
  /** Which keys a transaction locks before it begins. */
  readonly locks: 'none' | 'written' | 'used';
  /** A transaction that writes aborts when one of these keys has changed. */
  readonly validates: 'used' | 'written' | 'none';
  /** False: a change between the read of a key and its write goes unnoticed. */
  readonly remembersReads: boolean;
  readonly seesOwnWrites: boolean;
  /** Some transactions abort at their end, as after a broken constraint. */
  readonly aborts: 'never' | 'with-rollback' | 'without-rollback';
  /** Some appends are applied twice. */
  readonly repeatsAppends: boolean;
  /**
   * Who answers transactions that only read. `lagging`: a replica that is some commits behind.
   * `lagging-in-session`: the same, but never behind what this connection has seen. `two-sites`: one
   * of two sites, each of which owns half of the keys and lags on the others. `first-writes`: a cache
   * that takes only the first write of each transaction to a key.
   */
  readonly replica: 'none' | 'lagging' | 'lagging-in-session' | 'two-sites' | 'first-writes';
}

/** Optimistic concurrency control over snapshots, which is strictly serializable (Kung and Robinson 1981). */
export const CORRECT: Rules = {
  reads: 'snapshot',
  writes: 'at-commit',
  locks: 'none',
  validates: 'used',
  remembersReads: true,
  seesOwnWrites: true,
  aborts: 'never',
  repeatsAppends: false,
  replica: 'none',
};
