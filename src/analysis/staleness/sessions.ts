import { NEVER } from '../../../checker/index.ts';
import type { CasVersionChains } from './chains.ts';
import { MISSING_INDEX, READ_KIND, WRITE_KIND, type EncodedRegisterOperations } from './effects.ts';
import type { SessionPredecessors } from './session-order.ts';
import { VersionOrderConstraints } from './version-order.ts';
import type { RegisterVersions } from './versions.ts';

/** What the versions of a register prove about read your writes or monotonic reads. */
export interface ReadGuaranteeViolations {
  /** Rows of reads that certainly returned an older version than one of their predecessors. */
  readonly rows: ReadonlySet<number>;
  /** True if no version order satisfies the guarantee, even where no single read is to blame. */
  readonly isBroken: boolean;
}

export interface ReadViolationOptions {
  /** Undefined if the writes have no valid order. Then only single reads can prove a violation. */
  readonly chains: CasVersionChains | undefined;
  /** Per row: 1 for a read that constrains no later read. */
  readonly ignored?: Uint8Array;
}

/**
 * Decides whether each read can have returned a version at least as new as those of its
 * predecessors. The result is exact if the versions describe every operation. Otherwise a violation
 * is certain, and its absence is not.
 */
export function findReadViolations(
  versions: RegisterVersions,
  { starts, rows: predecessors }: SessionPredecessors,
  { chains, ignored }: ReadViolationOptions,
): ReadGuaranteeViolations {
  const { table, kind, of, from, writer, invokedBefore } = versions;
  const order = chains === undefined ? undefined : new VersionOrderConstraints(versions, chains);
  const rows = new Set<number>();
  /** Per read: the last version that its session is known to have read by then. */
  const lastSeen = new Int32Array(table.size).fill(MISSING_INDEX);
  /** Per read: of the versions that its session has read by then, the write that began last. */
  const lastWrite = new Int32Array(table.size).fill(MISSING_INDEX);
  for (let row = 0; row < table.size; row++) {
    if (kind[row] !== READ_KIND) continue;
    const version = of[row] as number;
    let seen = MISSING_INDEX;
    let write = MISSING_INDEX;
    for (let at = starts[row] as number; at < (starts[row + 1] as number); at++) {
      const earlier = predecessors[at] as number;
      const isWrite = kind[earlier] === WRITE_KIND;
      const required = (isWrite ? of[earlier] : lastSeen[earlier]) as number;
      if (required === MISSING_INDEX) continue;
      seen = required;
      write = Math.max(write, isWrite ? earlier : (lastWrite[earlier] as number));
      if (version === MISSING_INDEX || version === required) continue;
      if (from[required] === version || order?.requireOrder(required, version) === false)
        rows.add(row);
    }
    if (version !== MISSING_INDEX) {
      if (write >= (invokedBefore[version] as number)) rows.add(row);
      if (ignored?.[row] !== 1) {
        seen = version;
        write = Math.max(write, writer[version] as number);
      }
    }
    lastSeen[row] = seen;
    lastWrite[row] = write;
  }
  return { rows, isBroken: rows.size > 0 || order?.isSatisfiable() === false };
}

/**
 * Marks the reads that may have returned an unknown initial value without breaking monotonic reads:
 * their session had read no other value before.
 */
export function findPossiblyInitialReads(
  { table, kind, expected }: EncodedRegisterOperations,
  { starts, rows }: SessionPredecessors,
): Uint8Array {
  const marks = new Uint8Array(table.size);
  for (let row = 0; row < table.size; row++) {
    if (kind[row] !== READ_KIND) continue;
    marks[row] = 1;
    for (let at = starts[row] as number; at < (starts[row + 1] as number); at++) {
      const earlier = rows[at] as number;
      if (marks[earlier] === 0 || expected[earlier] !== expected[row]) marks[row] = 0;
    }
  }
  return marks;
}

/**
 * Counts the compare-and-set operations that refute monotonic writes or writes follow reads. A
 * session wrote or read a version and then completed a write, but a compare-and-set that was invoked
 * after that write still found the version. The store applied the two in the wrong order, or lost
 * the later one.
 *
 * @param sessions - from `assignSessionIds`
 */
export function countWriteViolations(
  { table, count, kind, of, from, writer, confirmedAt }: RegisterVersions,
  sessions: Int32Array,
): { readonly monotonicWrites: number; readonly writesFollowReads: number } {
  const countAfter = (versionOf: (row: number) => number): number => {
    /** Per version: the first confirmation of a later write by a session that wrote or read it. */
    const replacedAt = new Int32Array(count).fill(NEVER);
    /** Per session: the first confirmation among its writes invoked after the current event. */
    const nextWrite = new Int32Array(table.size).fill(NEVER);
    for (const event of table.events.toReversed()) {
      const row = event >>> 1;
      const session = sessions[row] as number;
      const next = nextWrite[session] as number;
      if ((event & 1) === 1) {
        const version = versionOf(row);
        if (version !== MISSING_INDEX)
          replacedAt[version] = Math.min(replacedAt[version] as number, next);
      } else if (kind[row] === WRITE_KIND && table.isCompleted(row)) {
        nextWrite[session] = Math.min(next, confirmedAt[of[row] as number] as number);
      }
    }
    const isViolation = (found: number, version: number): boolean =>
      found !== MISSING_INDEX &&
      confirmedAt[version] !== NEVER &&
      (replacedAt[found] as number) < (table.invoke[writer[version] as number] as number);
    return from.filter(isViolation).length;
  };
  return {
    monotonicWrites: countAfter((row) =>
      kind[row] === WRITE_KIND ? (of[row] as number) : MISSING_INDEX,
    ),
    // A successful compare-and-set has read the version that it expects.
    writesFollowReads: countAfter(
      (row) => (kind[row] === WRITE_KIND ? from[of[row] as number] : of[row]) as number,
    ),
  };
}
