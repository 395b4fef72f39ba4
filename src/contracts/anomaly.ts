/** The kinds of violation that an excuse can name, and by which findings are grouped. */
export const ANOMALY_KINDS = [
  /** A read missed an acknowledged write that was visible later. */
  'stale-read',
  /** The final reads, after healing and convergence, still miss an acknowledged write. */
  'lost-write',
  /** A read missed an acknowledged write, and no later read shows whether the write survived. */
  'stale-or-lost',
  /** A read returned a value that no operation wrote. */
  'value-never-written',
  /** Any violation that fits no other kind. */
  'other',
] as const;

export type AnomalyKind = (typeof ANOMALY_KINDS)[number];
