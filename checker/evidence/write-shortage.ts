import { defined } from '../assert.ts';
import type { SeparatedObservation } from '../engines/decision.ts';
import { NONE } from '../engines/numbering.ts';
import type { Operation } from '../history/history.ts';
import { sameJson } from '../history/json.ts';
import { Cursor, type Table } from '../history/table.ts';
import type { Model } from '../models/model.ts';
import { formatTruncatedValue } from '../models/register.ts';
import type { WriteShortage } from '../verdict.ts';
import type { Phrases } from './phrases.ts';

/**
 * Completes an engine's observations with the writes that overlap their intervals. The writes come
 * from the history and not from the engine, so that the count verifies the engine's result.
 */
export function buildWriteShortage(
  table: Table,
  model: Model,
  rows: readonly SeparatedObservation[],
): WriteShortage {
  const observations = rows.map(({ row, separator }) => ({
    separator: separator === NONE ? undefined : table.operation(separator),
    observer: table.operation(row),
  }));
  const { observer } = defined(observations[0], 'a write shortage has no observation');
  const value = model.overwrite?.(observer)?.requires ?? null;
  const cursor = new Cursor(table.columns);
  const writes: Operation[] = [];
  for (let row = 0, next = 0; row < table.size; row++) {
    const operation = cursor.at(row);
    while ((observations[next]?.observer.return ?? Infinity) < operation.invoke) next++;
    // Later intervals begin even later, so only the first one that is still open matters.
    const interval = observations[next];
    if (interval === undefined) break;
    if (operation.return < (interval.separator?.invoke ?? -Infinity)) continue;
    const produced = model.overwrite?.(operation)?.produces;
    if (produced !== undefined && sameJson(produced, value)) writes.push(table.operation(row));
  }
  if (writes.length >= observations.length) throw new Error('a write shortage has enough writes');
  return { value, observations, writes };
}

/** Explains a shortage in one sentence, which starts with the last observer. */
export function explainWriteShortage(
  shortage: WriteShortage,
  model: Model,
  phrases: Phrases,
): string {
  const { value, observations, writes } = shortage;
  const first = defined(observations[0], 'a write shortage has no observation');
  const { observer, separator } = observations.at(-1) ?? first;
  const observation = `${phrases.named(observer)} ${phrases.result(observer)}`;
  const write = value === null ? 'deletion' : `write of ${formatTruncatedValue(value)}`;
  if (observations.length > 1) {
    const span = `from ${phrases.completion(first.observer)} to ${phrases.completion(observer)}`;
    return (
      `${observation}; ${observations.length} operations ${span} observed ${formatTruncatedValue(value)}, ` +
      `each after another value, so each needs its own ${write}, ` +
      `but only ${writes.length} can have taken effect at the required times`
    );
  }
  if (separator === undefined) return `${observation}, but no ${write} had been invoked by then`;
  const { produces, requires = null } = model.overwrite?.(separator) ?? {};
  const change =
    produces === undefined
      ? `${formatTruncatedValue(requires)} had been observed`
      : `${formatTruncatedValue(produces)} had been written`;
  return `${observation}, but ${change} ${phrases.begunBy(separator)}, and no ${write} can have taken effect since`;
}
