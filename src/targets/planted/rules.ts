/** The store's concurrency control rules. Each planted bug changes a few of them. */
export interface ConcurrencyControlRules {
  /** Whether a transaction reads the snapshot from its start, or the newest state. */
  readonly reads: 'snapshot' | 'newest';
  /** Whether writes become visible together at commit, or each immediately. */
  readonly writes: 'at-commit' | 'in-place';
  /** Which keys a transaction locks before it begins. */
  readonly locks: 'none' | 'written' | 'used';
  /** Which keys abort a writing transaction if another transaction has changed them. */
  readonly validates: 'used' | 'written' | 'none';
  /** If false, a change between a key's read and its write goes undetected. */
  readonly remembersReads: boolean;
  readonly seesOwnWrites: boolean;
  /** Whether some transactions abort at their end, as after a constraint violation. */
  readonly aborts: 'never' | 'with-rollback' | 'without-rollback';
  /** Whether some appends are applied twice. */
  readonly repeatsAppends: boolean;
  /** Whether a transaction without reads is acknowledged at once, and applied later. */
  readonly defersBlindWrites: boolean;
  /**
   * The replica that serves read-only transactions:
   * - `lagging` is a few commits behind.
   * - `lagging-in-session` also lags, but never behind what this connection has seen.
   * - `lagging-with-own-writes` also lags, but adds the transactions of this connection.
   * - `random-per-read` is chosen for each read, and lags by a random number of commits.
   * - `two-sites` is one of two sites, each of which owns half of the keys and lags on the rest.
   * - `first-writes` is a cache of only the first write of each transaction to a key.
   */
  readonly replica:
    | 'none'
    | 'lagging'
    | 'lagging-in-session'
    | 'lagging-with-own-writes'
    | 'random-per-read'
    | 'two-sites'
    | 'first-writes';
}

/** Optimistic concurrency control over snapshots, which is strictly serializable (Kung and Robinson 1981). */
export const STRICT_SERIALIZABLE_RULES: ConcurrencyControlRules = {
  reads: 'snapshot',
  writes: 'at-commit',
  locks: 'none',
  validates: 'used',
  remembersReads: true,
  seesOwnWrites: true,
  aborts: 'never',
  repeatsAppends: false,
  defersBlindWrites: false,
  replica: 'none',
};
