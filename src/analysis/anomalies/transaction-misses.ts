import {
  type Columns,
  Cursor,
  type IsolationLevel,
  type Json,
  type Operation,
} from '../../../checker/index.ts';
import { asArrayOrEmpty, canonicalJson, impliesLevel } from '../../../checker/internal.ts';
import { PrefixMaximumIndex } from './running-maximum.ts';

/** Key and value are canonical JSON. */
export interface TransactionWrite extends Pick<Operation, 'id' | 'invoke' | 'return'> {
  readonly key: string;
  readonly value: string;
}

export function transactionStepsOf(transaction: Operation): readonly (readonly Json[])[] {
  const { outcome, input, output } = transaction;
  return asArrayOrEmpty(outcome === 'ok' ? output : input).map((step) => asArrayOrEmpty(step));
}

export function toCanonicalValues(value: Json | undefined = null): readonly string[] {
  if (value === null) return [];
  return Array.isArray(value) ? asArrayOrEmpty(value).map(canonicalJson) : [canonicalJson(value)];
}

export interface TransactionMiss {
  /** The newest of the acknowledged writes that the read missed. */
  readonly write: TransactionWrite;
  /** The id of the reading transaction. */
  readonly reader: number;
}

/** Yields the reads that missed a write which the level requires. */
export function* findMissedWrites(
  columns: Columns,
  level: IsolationLevel,
): Generator<TransactionMiss> {
  const isRealTime = impliesLevel(level, 'strong-snapshot-isolation');
  if (!isRealTime && !impliesLevel(level, 'strong-session-snapshot-isolation')) return;
  const cursor = new Cursor(columns);
  const scopeOf = (key: string): string => (isRealTime ? key : `${cursor.process} ${key}`);
  const writes = new Map<string, TransactionWrite[]>();
  for (let row = 0; row < columns.size; row++) {
    const { id, invoke, return: end } = cursor.at(row);
    for (const [stepType, name = null, value = null] of transactionStepsOf(cursor)) {
      if (stepType === 'r') continue;
      const key = canonicalJson(name);
      const known = writes.get(scopeOf(key)) ?? [];
      known.push({ id, invoke, return: end, key, value: canonicalJson(value) });
      writes.set(scopeOf(key), known);
    }
  }
  const finders = new Map(Array.from(writes, ([scope, own]) => [scope, makeMissFinder(own)]));
  for (let row = 0; row < columns.size; row++) {
    const { id, invoke, outcome } = cursor.at(row);
    for (const [stepType, name = null, value = null] of transactionStepsOf(cursor)) {
      if (stepType !== 'r' || outcome !== 'ok') continue;
      const missed = finders.get(scopeOf(canonicalJson(name)))?.(value, invoke);
      if (missed !== undefined) yield { reader: id, write: missed };
    }
  }
}

/** @param writes - the writes of one key, in the order of their invocations */
function makeMissFinder(
  writes: readonly TransactionWrite[],
): (value: Json, readAt: number) => TransactionWrite | undefined {
  const completions = new Map(writes.map((write) => [write.value, write.return]));
  const acknowledged = new PrefixMaximumIndex(
    writes,
    (write) => write.return,
    (write) => write.invoke,
  );
  return (value, readAt) => {
    if (Array.isArray(value)) {
      const elements = new Set(toCanonicalValues(value));
      return writes.findLast((write) => write.return < readAt && !elements.has(write.value));
    }
    const appliedBy = completions.get(canonicalJson(value)) ?? (value === null ? -1 : Infinity);
    const newest = acknowledged.highestBefore(readAt);
    return newest !== undefined && newest.invoke > appliedBy ? newest : undefined;
  };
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
