import { type Columns, Cursor } from '../../../checker/index.ts';
import { canonicalJson } from '../../../checker/internal.ts';
import {
  type FinalReadsInterval,
  isInvokedIn,
  listFinalRounds,
  wereRepeated,
} from './convergence.ts';
import {
  toCanonicalValues,
  transactionStepsOf,
  type TransactionWrite,
} from './transaction-misses.ts';

export interface FinalRounds extends FinalReadsInterval {
  readonly auditRoundsNs?: readonly number[];
  readonly hasWeakReads: boolean;
}

/** The ids of a final read that misses the write, and of the last read that returned it. */
export interface LostWrite extends TransactionWrite {
  readonly finalRead: number;
  readonly seenBy: number | undefined;
}

/** A write is lost if one round of an audit misses it, even if another round returns it. */
export function findLostWritesInAnyRound(
  columns: Columns,
  options: FinalRounds,
): ReturnType<typeof findLostWrites> {
  const rounds = listFinalRounds(options.finalReadsNs, options.auditRoundsNs);
  for (const round of rounds.length > 1 ? rounds : []) {
    const found = findLostWrites(columns, { ...options, ...round });
    if (found.lost.length > 0) return found;
  }
  return findLostWrites(columns, options);
}

/** Returns the lost acknowledged writes, and `KEY VALUE` for every write that did not survive. */
function findLostWrites(
  columns: Columns,
  options: FinalRounds,
): {
  readonly lost: readonly LostWrite[];
  /** The unacknowledged writes that were read and did not survive. */
  readonly rolledBack: readonly TransactionWrite[];
  readonly gone: ReadonlySet<string>;
} {
  const writes: TransactionWrite[] = [];
  const finals = new Map<
    string,
    { id: number; reads: { node: string | undefined }[]; values: Set<string> }
  >();
  const lastReads = new Map<string, number>();
  let hasLists = false;
  const cursor = new Cursor(columns);
  for (let row = 0; row < columns.size; row++) {
    const { id, invoke, return: end, node, outcome, invokeTime } = cursor.at(row);
    for (const [stepType, name = null, value = null] of transactionStepsOf(cursor)) {
      const key = canonicalJson(name);
      hasLists ||= stepType === 'append';
      if (stepType !== 'r')
        writes.push({ id, invoke, return: end, key, value: canonicalJson(value) });
      else if (outcome === 'ok' && isInvokedIn(options, { invokeTime })) {
        const final = finals.get(key) ?? { id, reads: [], values: new Set() };
        final.reads.push({ node });
        for (const each of toCanonicalValues(value)) final.values.add(each);
        finals.set(key, final);
      } else if (outcome === 'ok') {
        // Only the newest element of a list is recorded, so that the pass stays linear.
        lastReads.set(
          `${key} ${canonicalJson(Array.isArray(value) ? (value.at(-1) ?? null) : value)}`,
          id,
        );
      }
    }
  }
  const missing = [...Map.groupBy(writes, ({ key }) => key)].flatMap(([key, keyWrites]) => {
    const final = finals.get(key);
    if (final === undefined) return [];
    const shown = keyWrites.filter(({ value }) => final.values.has(value));
    const others = keyWrites.filter(({ value }) => !final.values.has(value));
    // All nodes may lag, so weak reads prove a loss only if the run has waited for the write.
    const isConclusive = !options.hasWeakReads || wereRepeated(final.reads);
    if (hasLists) {
      const newest = shown.reduce((max, { invoke }) => Math.max(max, invoke), -1);
      // A list that contains a later append but not this append cannot be merely stale.
      return others.filter((write) => isConclusive || write.return < newest);
    }
    const appliedBy = shown.reduce((max, write) => Math.max(max, write.return), -1);
    const isKnown = isConclusive && shown.length === final.values.size;
    return isKnown ? others.filter(({ invoke }) => invoke > appliedBy) : [];
  });
  return {
    lost: missing
      .filter((write) => write.return < Infinity)
      .map((write) => ({
        ...write,
        finalRead: finals.get(write.key)?.id ?? -1,
        seenBy: lastReads.get(`${write.key} ${write.value}`),
      })),
    rolledBack: missing.filter(
      (write) => write.return === Infinity && lastReads.has(`${write.key} ${write.value}`),
    ),
    gone: new Set(missing.map(({ key, value }) => `${key} ${value}`)),
  };
}
