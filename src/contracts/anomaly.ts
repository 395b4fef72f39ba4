/**
 * The kinds of violation, most serious first. Excuses refer to them and findings are grouped by
 * them.
 */
export const ANOMALY_KINDS = [
  /** A read returned a value that no operation wrote. */
  'value-never-written',
  /** The final reads, after healing and convergence, still miss an acknowledged write. */
  'lost-write',
  /** A read returned the effect of an operation that the store reported as failed (Adya's G1a). */
  'failed-write-visible',
  /** An element or id was delivered twice, or a write was applied twice. */
  'duplicate',
  /** A lock was granted while another client held it. */
  'two-holders',
  /** Two updates were both applied to the same version of a value. */
  'lost-update',
  /**
   * A read returned a write that was not committed: an intermediate value of a transaction (G1b, G1c),
   * or a write that was never acknowledged and was later rolled back.
   */
  'dirty-read',
  /** Any violation that is not proven to be of another kind. */
  'other',
  /** A transaction saw only a part of another transaction (G-single). */
  'read-skew',
  /** Readers saw independent writes in different orders (G-nonadjacent). */
  'long-fork',
  /** Transactions each missed a write of the next one, in a cycle (G2-item). */
  'write-skew',
  /** A read missed an acknowledged write, and no later read shows whether the write survived. */
  'stale-or-lost',
  /** A read missed an acknowledged write that was visible later. */
  'stale-read',
] as const;

export type AnomalyKind = (typeof ANOMALY_KINDS)[number];

export const WEAKNESS_CONDITIONS = ['leader-change', 'restart', 'eviction'] as const;

export type WeaknessCondition = (typeof WEAKNESS_CONDITIONS)[number];

/** Anomalies that a store's documentation admits as exceptions to its consistency promise. */
export interface Weakness {
  /** The kinds of violation that the weakness allows, such as `lost-write`. */
  readonly allows: readonly AnomalyKind[];
  /** The reason, as a clause: `a standby may show commits in another order than the primary`. */
  readonly note: string;
  /** Requires one of these faults or effects, such as `kill`, to begin before a write is missed. */
  readonly faults?: readonly string[] | undefined;
  /** Restricts it to violations with this event between the write and the operation that missed it. */
  readonly needs?: WeaknessCondition | undefined;
  /**
   * For `lost-write` with `faults` or `needs`: only the writes of this time before the event may be
   * lost. Time under another fault does not count. By default, all earlier writes may be lost.
   */
  readonly windowNs?: number | undefined;
  /**
   * True if the anomaly requires a leader change, and a deposed leader that is still running, which a
   * leader kill rules out.
   */
  readonly needsOldLeader?: boolean | undefined;
}

/** Explains why a declaration cannot have its `windowNs`. Without `allows`, it allows every kind. */
export function findWindowProblem(
  declaration: Readonly<Partial<Record<keyof Weakness, unknown>>>,
): string | undefined {
  const { windowNs, allows, faults, needs, needsOldLeader } = declaration;
  if (windowNs === undefined) return undefined;
  const isTime = typeof windowNs === 'number' && Number.isFinite(windowNs);
  if (!isTime || (windowNs < 1e6 && windowNs !== 0))
    return 'windowNs must be 0 or at least 1 ms in nanoseconds, such as 1e9 for one second';
  if (Array.isArray(allows) && !allows.includes('lost-write'))
    return 'windowNs limits a loss, so the kinds must include lost-write';
  return (faults ?? needs) === undefined && needsOldLeader !== true
    ? 'windowNs needs the event that causes the loss, such as "faults": ["kill"]'
    : undefined;
}
