import { NEVER, type Table } from '../../../checker/index.ts';
import {
  CAS_MISMATCH_KIND,
  MISSING_INDEX,
  READ_KIND,
  WRITE_KIND,
  type EncodedRegisterOperations,
} from './effects.ts';

/** The version of the register before the first write. */
export const INITIAL_VERSION = 0;

/** Why the staleness of a read cannot be measured. */
export type UnmeasuredReadReason = 'repeated' | 'unknown-beginning';

/** Why a value that was read cannot be a version of the register. */
export type CorruptReadReason =
  /** No operation wrote the value. */
  | 'never-written'
  /** The read returned before the write was invoked. */
  | 'written-later'
  /** Only a failed write had the value. */
  | 'write-failed';

/**
 * The versions of one register. Each write creates one, numbered in invocation order. Positions are
 * event ranks, as in `Table`.
 *
 * A version is *confirmed* at the first completion that proves it was written: of its write, of a
 * read of it, or of a confirmed compare-and-set from it. The order of overlapping writes is
 * unknown, so versions are only partially ordered; see `findStaleReads`.
 */
export interface RegisterVersions {
  readonly table: Table;
  readonly count: number;
  /** Per version: the row of its write; NONE for the initial version. */
  readonly writer: Int32Array;
  /** Per version: the id of its value; 0 for the initial version. */
  readonly value: Int32Array;
  /** Per version: the version that its compare-and-set expected; NONE for a plain write. */
  readonly from: Int32Array;
  /** Per version: the rank at which it is confirmed; NEVER if its write is unproven. */
  readonly confirmedAt: Int32Array;
  /** Per version: the row whose completion confirms it. */
  readonly confirmedBy: Int32Array;
  /** Per version: the number of operations invoked before it was confirmed. */
  readonly invokedBefore: Int32Array;
  /** Per row: the version that the operation wrote or read; NONE if that is unknown. */
  readonly of: Int32Array;
  /** Per row: the kind of operation, as in `EncodedRegisterOperations`. */
  readonly kind: Uint8Array;
  /** The reads of values that match no version, in completion order. */
  readonly corrupt: readonly { readonly row: number; readonly why: CorruptReadReason }[];
  /** The compare-and-set operations that failed, each with the version that it expected. */
  readonly notFound: readonly { readonly row: number; readonly version: number }[];
  /** The number of completed reads that cannot be measured, by reason. */
  readonly unmeasured: ReadonlyMap<UnmeasuredReadReason, number>;
  /**
   * True if the versions account for every operation. Otherwise the history may be worse than they
   * indicate; for example, a read of a value that was written twice is ignored.
   */
  readonly isWhole: boolean;
  /**
   * True if a read, or a compare-and-set that took effect, found a value that the register cannot
   * have held.
   */
  readonly hasImpossibleValue: boolean;
}

/** The sentinel version of a value that was written more than once. */
const AMBIGUOUS_VERSION = -2;

/**
 * Finds the versions of one register.
 *
 * @param effects - must not depend on the state
 * @param failed - the ids of the values that failed writes attempted
 */
export function findVersions(
  effects: EncodedRegisterOperations,
  failed: ReadonlySet<number> | undefined,
): RegisterVersions {
  const { table, kind, expected, initial, valueIds } = effects;
  const { size, invoke, return: returns } = table;
  const { count, writer, value, of, byValue } = assignWriteVersions(effects);
  const from = new Int32Array(count).fill(MISSING_INDEX);
  const corrupt: { row: number; why: CorruptReadReason }[] = [];
  const notFound: { row: number; version: number }[] = [];
  const unmeasured = new Map<UnmeasuredReadReason, number>();
  /** Versions of compare-and-set operations that cannot have found the value they expect. */
  const impossible: number[] = [];
  let isWhole = true;
  const problemOf = (
    row: number,
    version: number,
  ): UnmeasuredReadReason | CorruptReadReason | undefined => {
    if (version === AMBIGUOUS_VERSION) return 'repeated';
    if (version === INITIAL_VERSION) return undefined;
    if (version === MISSING_INDEX) {
      if (initial === MISSING_INDEX) return 'unknown-beginning';
      const id = valueIds[expected[row] as number] as number;
      return failed?.has(id) === true ? 'write-failed' : 'never-written';
    }
    const write = writer[version] as number;
    if (initial === MISSING_INDEX) {
      // The register may have held the same value before the history began.
      const isAfterWrite = (returns[write] as number) < (invoke[row] as number);
      return kind[row] === READ_KIND && isAfterWrite ? undefined : 'unknown-beginning';
    }
    return (invoke[write] as number) > (returns[row] as number) ? 'written-later' : undefined;
  };
  for (let row = 0; row < size; row++) {
    if (expected[row] === MISSING_INDEX) continue;
    const version = byValue[expected[row] as number] as number;
    if (kind[row] === CAS_MISMATCH_KIND) {
      if (version === AMBIGUOUS_VERSION) isWhole = false;
      else if (version !== MISSING_INDEX) notFound.push({ row, version });
      continue;
    }
    const isRead = kind[row] === READ_KIND;
    const why = problemOf(row, version);
    if (why === undefined) {
      if (isRead) of[row] = version;
      else from[of[row] as number] = version;
    } else if (why === 'repeated' || why === 'unknown-beginning') {
      isWhole = false;
      if (isRead) unmeasured.set(why, (unmeasured.get(why) ?? 0) + 1);
    } else if (isRead) {
      corrupt.push({ row, why });
    } else {
      impossible.push(of[row] as number);
    }
  }
  corrupt.sort((a, b) => (returns[a.row] as number) - (returns[b.row] as number));
  const shown = findVersionConfirmations(table, { count, from, of });
  const hasImpossibleValue =
    corrupt.length > 0 || impossible.some((version) => shown.confirmedAt[version] !== NEVER);
  const common = { table, count, writer, value, from, of, kind };
  return { ...common, corrupt, notFound, unmeasured, isWhole, hasImpossibleValue, ...shown };
}

/** Gives each mutation a version. `byValue` holds each value's version, or a sentinel. */
function assignWriteVersions(effects: EncodedRegisterOperations) {
  const { table, kind, written, initial, valueCount, valueIds } = effects;
  const writer = new Int32Array(table.size + 1).fill(MISSING_INDEX);
  const value = new Int32Array(table.size + 1);
  const of = new Int32Array(table.size).fill(MISSING_INDEX);
  const byValue = new Int32Array(valueCount).fill(MISSING_INDEX);
  if (initial !== MISSING_INDEX) byValue[initial] = INITIAL_VERSION;
  let count = 1;
  for (let row = 0; row < table.size; row++) {
    if (kind[row] !== WRITE_KIND) continue;
    const number = written[row] as number;
    byValue[number] = byValue[number] === MISSING_INDEX ? count : AMBIGUOUS_VERSION;
    writer[count] = row;
    value[count] = valueIds[number] as number;
    of[row] = count++;
  }
  return { count, writer, value, of, byValue };
}

function findVersionConfirmations(
  { events }: Table,
  { count, from, of }: Pick<RegisterVersions, 'count' | 'from' | 'of'>,
): Pick<RegisterVersions, 'confirmedAt' | 'confirmedBy' | 'invokedBefore'> {
  const confirmedAt = new Int32Array(count).fill(NEVER);
  const confirmedBy = new Int32Array(count).fill(MISSING_INDEX);
  const invokedBefore = new Int32Array(count);
  confirmedAt[INITIAL_VERSION] = MISSING_INDEX;
  let invoked = 0;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    if ((event & 1) === 0) {
      invoked++;
      continue;
    }
    const row = event >>> 1;
    // A compare-and-set that took effect also confirms the version that it expected, recursively.
    for (
      let version = of[row] as number;
      version !== MISSING_INDEX && confirmedAt[version] === NEVER;
      version = from[version] as number
    ) {
      confirmedAt[version] = rank;
      confirmedBy[version] = row;
      invokedBefore[version] = invoked;
    }
  }
  return { confirmedAt, confirmedBy, invokedBefore };
}
