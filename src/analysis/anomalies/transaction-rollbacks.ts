import { type Columns, Cursor, type Operation } from '../../../checker/index.ts';
import { canonicalJson } from '../../../checker/internal.ts';
import { SECOND } from '../../lib/duration.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import type { TimeInterval } from '../statistics/time-interval.ts';
import type { ConditionTimeline, ViolationTiming } from './conditions.ts';
import type { PatternMatcher } from './diagnosis/patterns.ts';
import {
  findMissedWrites,
  toCanonicalValues,
  type TransactionMiss,
  transactionStepsOf,
} from './transaction-misses.ts';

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
  const byEvent = Map.groupBy(findPossibleLosses(columns, context), ({ endNs }) => endNs);
  const ids = new Set<number>();
  const witnesses: Operation[] = [];
  // A transaction that a later event has undone confirms no earlier transaction.
  for (const [endNs, losses] of [...byEvent].toSorted(([a], [b]) => b - a)) {
    const divideFrom = (startNs: number) => divideTransactions(columns, { startNs, endNs }, ids);
    const earliestNs = findFirstInvocationNs(losses) - ROLLBACK_MARGIN_NS;
    const { confirmed } = divideFrom(earliestNs);
    const shown = losses.filter(({ writer }) => !confirmed.has(writer.id));
    if (shown.length === 0) continue;
    for (const { writer, reader } of shown) witnesses.push(writer, reader);
    // The undone transactions follow the last survivor that precedes the evident losses.
    const firstNs = findFirstInvocationNs(shown);
    const startNs = confirmed
      .values()
      .map((id) => context.matcher.findOperation(id)?.invokeTime ?? Infinity)
      .filter((timeNs) => timeNs < firstNs)
      .reduce((max, timeNs) => Math.max(max, timeNs), earliestNs);
    for (const id of divideFrom(startNs).undone) ids.add(id);
  }
  return { ids, timing: context.conditions.findTiming(witnesses) };
}

interface PossibleLoss {
  readonly writer: Operation;
  readonly reader: Operation;
  /** The end of the event that may have undone the write. */
  readonly endNs: number;
}

function findFirstInvocationNs(losses: readonly PossibleLoss[]): number {
  return losses.reduce((min, { writer }) => Math.min(min, writer.invokeTime), Infinity);
}

/** Finds a missed transaction that was not undone: the stable cluster later returns one of its writes. */
export function findMissOfSurvivor(
  columns: Columns,
  misses: Iterable<TransactionMiss>,
  { conditions, matcher, finalReadsNs }: RollbackContext,
): TransactionMiss | undefined {
  const firstMisses = new Map<string, { miss: TransactionMiss; missedAt: number }>();
  for (const miss of misses) {
    const [writer, reader] = [miss.newest.id, miss.reader].map((id) => matcher.findOperation(id));
    if (!writer || !reader || reader.invokeTime >= finalReadsNs) continue;
    for (const version of listVersions(writer, 'written'))
      getOrCreate(firstMisses, version, () => ({ miss, missedAt: reader.return }));
  }
  const events = conditions.listEventsBefore(finalReadsNs);
  const cursor = new Cursor(columns);
  for (let row = 0; row < columns.size && firstMisses.size > 0; row++) {
    const { invoke, invokeTime, returnTime } = cursor.at(row);
    if (events.some(({ startNs, endNs }) => startNs <= returnTime && invokeTime < endNs)) continue;
    for (const version of listVersions(cursor, 'read')) {
      const first = firstMisses.get(version);
      if (first !== undefined && first.missedAt < invoke) return first.miss;
    }
  }
  return undefined;
}

/** Lists the writes that were missed across an event, and that no read returned after the event. */
function findPossibleLosses(
  columns: Columns,
  { conditions, matcher, finalReadsNs }: RollbackContext,
): readonly PossibleLoss[] {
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
    return { writer, reader, endNs: event.endNs };
  });
}

/** A writer in the interval is confirmed if a later transaction depends on it. The others and their readers may be undone. */
function divideTransactions(
  columns: Columns,
  { startNs, endNs }: Pick<TimeInterval, 'startNs' | 'endNs'>,
  undoneLater: ReadonlySet<number>,
): Readonly<Record<'confirmed' | 'undone', ReadonlySet<number>>> {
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
      if (invokeTime >= endNs && !undoneLater.has(id)) confirmed.add(writer);
      else getOrCreate(sources, id, () => new Set<number>()).add(writer);
    }
  }
  // The iteration also visits the elements that it adds.
  for (const id of confirmed) for (const source of sources.get(id) ?? []) confirmed.add(source);
  const readers = sources.entries().filter(([, own]) => !own.isSubsetOf(confirmed));
  const candidates = new Set([...writers.values(), ...readers.map(([id]) => id)]);
  return { confirmed, undone: candidates.difference(confirmed) };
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
