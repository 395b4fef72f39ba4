/**
 * The session guarantees of Terry et al. (Session guarantees for weakly consistent replicated data,
 * PDIS 1994). Each is checked per key. `docs/reference/staleness.md` has the definitions.
 */
export const SESSION_GUARANTEES = [
  'readYourWrites',
  'monotonicReads',
  'monotonicWrites',
  'writesFollowReads',
] as const;
export type Guarantee = (typeof SESSION_GUARANTEES)[number];

/** The guarantees that constrain which version a read may return. */
export const READ_GUARANTEES = ['readYourWrites', 'monotonicReads'] as const;
export type ReadGuarantee = (typeof READ_GUARANTEES)[number];

/** Why a guarantee is neither proved nor refuted. */
export type UndecidedGuaranteeReason =
  /** No order of the writes explains the history, however stale the reads may be. */
  | 'no-version-order'
  /** The guarantee holds only if the unknown initial value was written again later. */
  | 'unknown-initial-value'
  /** The search for a version order reached its limit. */
  | 'search-limit';

/** The guarantee holds if `tested > 0`, `broken` is 0 and `undecided` is null. */
export interface GuaranteeResult {
  /** The number of operations that could have violated the guarantee. */
  readonly tested: number;
  /** A lower bound on the number of operations that violated the guarantee. */
  readonly broken: number;
  /** Null if the guarantee is satisfied, violated or untested. */
  readonly undecided: UndecidedGuaranteeReason | null;
}

export function buildGuaranteeRecord<T>(entry: (guarantee: Guarantee) => T): Record<Guarantee, T> {
  return {
    readYourWrites: entry('readYourWrites'),
    monotonicReads: entry('monotonicReads'),
    monotonicWrites: entry('monotonicWrites'),
    writesFollowReads: entry('writesFollowReads'),
  };
}
