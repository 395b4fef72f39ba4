import { type Columns, Cursor, type Operation } from '../../../checker/index.ts';
import { canonicalJson } from '../../../checker/internal.ts';
import { SECOND } from '../../lib/duration.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { makeInterval, mergeIntervals, type TimeInterval } from '../statistics/time-interval.ts';
import type { ConditionTimeline, ViolationTiming } from './conditions.ts';
import type { PatternMatcher } from './diagnosis/patterns.ts';
import { findMissedWrites, toCanonicalValues, transactionStepsOf } from './transaction-misses.ts';

/** A rollback may begin this long before the first write that a read evidently missed. */
const ROLLBACK_MARGIN_NS = SECOND;

interface RollbackContext {
  readonly finalReadsNs: number;
  readonly conditions: ConditionTimeline;
  readonly matcher: PatternMatcher;
}

/**
 * Finds the transactions that a restart or a leader change may have undone, and their readers. The
 * final reads do not show all of them, because a later write replaces the value of a register.
 */
export function findPossibleRollbacks(
  columns: Columns,
  context: RollbackContext,
): { readonly ids: ReadonlySet<number>; readonly timing: ViolationTiming } {
  const losses = findPossibleLosses(columns, context);
  const ids = new Set<number>();
  const witnesses: Operation[] = [];
  for (const interval of mergeIntervals(losses.map((loss) => loss.interval))) {
    const undone = findUnconfirmedTransactions(columns, interval);
    const shown = losses.filter(({ writer }) => undone.has(writer.id));
    for (const { writer, reader } of shown) witnesses.push(writer, reader);
    if (shown.length > 0) for (const id of undone) ids.add(id);
  }
  return { ids, timing: context.conditions.findTiming(witnesses) };
}

/** Lists the writes that were missed across an event, and that no read returned after the event. */
function findPossibleLosses(
  columns: Columns,
  { conditions, matcher, finalReadsNs }: RollbackContext,
): readonly { writer: Operation; reader: Operation; interval: TimeInterval }[] {
  const events = conditions.listEventsBefore(finalReadsNs);
  if (events.length === 0) return [];
  const missed = new Map<string, { writer: Operation; reader: Operation; lastSeenNs: number }>();
  for (const miss of findMissedWrites(columns, 'strict-serializable')) {
    for (const { id, key, value } of [miss.oldest, miss.newest]) {
      const [writer, reader] = [id, miss.reader].map((one) => matcher.findOperation(one));
      if (writer && reader)
        missed.set(`${key} ${value}`, { writer, reader, lastSeenNs: writer.invokeTime });
    }
  }
  const cursor = new Cursor(columns);
  for (let row = 0; row < columns.size && missed.size > 0; row++) {
    for (const version of listVersions(cursor.at(row), 'read')) {
      const write = missed.get(version);
      if (write) write.lastSeenNs = Math.max(write.lastSeenNs, cursor.invokeTime);
    }
  }
  return [...missed.values()].flatMap(({ writer, reader, lastSeenNs }) => {
    const event = events.find(({ endNs }) => endNs > lastSeenNs);
    if (event === undefined || event.startNs > reader.returnTime) return [];
    return {
      writer,
      reader,
      interval: makeInterval(writer.invokeTime - ROLLBACK_MARGIN_NS, event.endNs),
    };
  });
}

/** Returns the writers in the interval on which no transaction after it depends, and their readers. */
function findUnconfirmedTransactions(
  columns: Columns,
  { startNs, endNs }: TimeInterval,
): ReadonlySet<number> {
  const cursor = new Cursor(columns);
  const writers = new Map<string, number>();
  for (let row = 0; row < columns.size; row++) {
    const { id, invokeTime, returnTime } = cursor.at(row);
    if (returnTime < startNs || invokeTime >= endNs) continue;
    for (const version of listVersions(cursor, 'written')) writers.set(version, id);
  }
  const confirmed = new Set<number>();
  const sources = new Map<number, Set<number>>();
  for (let row = 0; row < columns.size; row++) {
    const { id, invokeTime, returnTime } = cursor.at(row);
    for (const version of returnTime < startNs ? [] : listVersions(cursor, 'read')) {
      const writer = writers.get(version);
      if (writer === undefined) continue;
      if (invokeTime >= endNs) confirmed.add(writer);
      else getOrCreate(sources, id, () => new Set<number>()).add(writer);
    }
  }
  // The iteration also visits the elements that it adds.
  for (const id of confirmed) for (const source of sources.get(id) ?? []) confirmed.add(source);
  const readers = sources.entries().filter(([, own]) => !own.isSubsetOf(confirmed));
  return new Set([...writers.values(), ...readers.map(([id]) => id)]).difference(confirmed);
}

/** Returns `KEY VALUE` for each value that the transaction has read, or written. */
export function listVersions(
  transaction: Operation,
  access: 'read' | 'written',
): readonly string[] {
  return transactionStepsOf(transaction).flatMap(([stepType, name = null, value]) => {
    if ((stepType === 'r') !== (access === 'read')) return [];
    const key = canonicalJson(name);
    return toCanonicalValues(value).map((each) => `${key} ${each}`);
  });
}
