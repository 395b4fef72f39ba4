import type { Json, Operation } from '../../history/history.ts';
import { sameJson } from '../../history/json.ts';
import type { Overwrite } from '../../models/model.ts';
import { formatTruncatedValue } from '../../models/register.ts';
import { describeStateAtCut, type Phrases } from '../phrases.ts';
import { formatOnlyFailedWriters } from '../failed-writes.ts';
import type { ExplanationContext } from './context.ts';
import { some } from '../../iterables.ts';

/** An operation with the state that it requires and the state that it produces. */
interface OperationEffect {
  readonly operation: Operation;
  readonly effect: Overwrite;
}

/** An operation that observed `value`, and the operations of the counterexample around it. */
interface ValueObservation {
  readonly entry: OperationEffect;
  readonly value: Json;
  /** The maximum number of times that the value can have become the state. */
  readonly times: number;
  readonly writers: readonly OperationEffect[];
  /** The strong operations. */
  readonly certain: readonly OperationEffect[];
}

/**
 * Explains a wrong register value: one that was never written, one that two CAS operations replaced
 * although it was present only once, or one that had already been overwritten. Returns undefined if
 * the object is not a register or none of these cases applies.
 */
export function explainRegisterViolation(context: ExplanationContext): string | undefined {
  const { model, strong, before } = context;
  const all = withRegisterEffects(context, context.all);
  const certain = withRegisterEffects(context, strong);
  if (all === undefined || certain === undefined) return undefined;
  const byReturn = certain.toSorted((a, b) => b.operation.return - a.operation.return);
  for (const entry of byReturn) {
    const value = entry.effect.requires;
    if (value === undefined) continue;
    const begins = before === undefined ? model.initial : before.state;
    const isInitial = sameJson(value, model.initial) && sameJson(begins, model.initial);
    const writers = all.filter(({ effect }) => isDefinedAndEqual(effect.produces, value));
    if (writers.length === 0 && !isInitial) return explainUnwrittenValue(context, entry, value);
    const times = writers.length + (isInitial ? 1 : 0);
    const observation = { entry, value, times, writers, certain };
    const found =
      explainTwoCasFromSameValue(context, observation) ??
      explainOverwrittenValue(context, observation);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Explains a value that was never written, except possibly by failed operations. */
function explainUnwrittenValue(
  { model, before, history, phrases }: ExplanationContext,
  entry: OperationEffect,
  value: Json,
): string {
  const until = entry.operation.return;
  const isWriter = (operation: Operation): boolean =>
    isDefinedAndEqual(model.overwrite?.(operation)?.produces, value) ||
    isAppendOfSuffix(operation, value);
  const isEver =
    before !== undefined &&
    (sameJson(value, model.initial) || some(history.iterateOpsInvokedBefore(until), isWriter));
  // Writes before the start of the counterexample cannot explain the value.
  const from = isEver ? before.position : undefined;
  const failed = history.failedOperations(isWriter, { from, until });
  const observation = formatObservation(entry, value, phrases);
  if (failed.length > 0 && !isEver) {
    return `${observation}, ${value === null ? 'but' : 'which'} ${formatOnlyFailedWriters(failed, phrases, value === null ? 'it' : undefined)}`;
  }
  const write = value === null ? 'deletion' : `write of ${formatTruncatedValue(value)}`;
  if (before === undefined) return `${observation}, but no ${write} had been invoked by then`;
  const priorState = describeStateAtCut(before.state, model, phrases);
  return failed.length > 0
    ? `${observation}, but ${priorState}, and since then ${formatOnlyFailedWriters(failed, phrases, value === null ? 'it' : formatTruncatedValue(value))}`
    : `${observation}, but ${priorState}, and no ${write} had been invoked since`;
}

/** Returns true for an append of a suffix of `value`, which may have produced the value. */
function isAppendOfSuffix({ f, input }: Operation, value: Json): boolean {
  if (f !== 'append' || typeof input !== 'string' || typeof value !== 'string') return false;
  return input !== '' && value.endsWith(input);
}

function withRegisterEffects(
  { model }: ExplanationContext,
  operations: readonly Operation[],
): readonly OperationEffect[] | undefined {
  const entries: OperationEffect[] = [];
  for (const operation of operations) {
    const effect = model.overwrite?.(operation);
    if (effect === undefined) return undefined;
    entries.push({ operation, effect });
  }
  return entries;
}

function isDefinedAndEqual(a: Json | undefined, b: Json): boolean {
  return a !== undefined && sameJson(a, b);
}

/** Formats an operation and the value that it observed. */
function formatObservation(
  { operation, effect }: OperationEffect,
  value: Json,
  phrases: Phrases,
): string {
  if (effect.produces === undefined) {
    return `${phrases.named(operation)} ${value === null ? 'found no value' : `returned ${formatTruncatedValue(value)}`}`;
  }
  return `${phrases.named(operation)} ${phrases.result(operation)} and expected ${formatTruncatedValue(value)}`;
}

/** Returns true for a CAS that replaced a value that was the state only once. */
function isCasReplacingOneTimeValue(
  { effect }: OperationEffect,
  value: Json,
  times: number,
): boolean {
  const isEnd = effect.produces !== undefined && !isDefinedAndEqual(effect.produces, value);
  return times === 1 && isEnd && isDefinedAndEqual(effect.requires, value);
}

/** Explains two CAS operations that both replaced a value that was the state only once. */
function explainTwoCasFromSameValue(
  { before, model, phrases }: ExplanationContext,
  { entry, value, times, certain }: ValueObservation,
): string | undefined {
  if (!isCasReplacingOneTimeValue(entry, value, times)) return undefined;
  const other = certain.find(
    (each) => each !== entry && isCasReplacingOneTimeValue(each, value, times),
  );
  if (other === undefined) return undefined;
  const [firstCas, secondCas] = [other, entry].map(
    ({ operation }) => `${phrases.named(operation)} ${phrases.result(operation)}`,
  );
  const since =
    before === undefined ? '' : ` since ${describeStateAtCut(before.state, model, phrases)}`;
  return `${firstCas}, and ${secondCas}: both expected ${formatTruncatedValue(value)}, but the register was in that state only once${since}`;
}

/**
 * Explains a value that was certainly overwritten when an operation observed it. The proof needs a
 * witness: an operation that completed before this one was invoked, and that wrote or observed
 * another value. In addition, one of these conditions must hold:
 *
 * - Every write of the value had completed before the witness was invoked.
 * - The value was written only once, and had been observed before the witness was invoked.
 * - The value was written only once, and the witness is a CAS that replaced it.
 *
 * Then the state differed from the value at some point during the witness, and all writes of the
 * value had taken effect earlier, so the value could not reappear.
 */
function explainOverwrittenValue(
  { synthetic, phrases }: ExplanationContext,
  { entry, value, times, writers, certain }: ValueObservation,
): string | undefined {
  const isCertain = ({ operation }: OperationEffect): boolean =>
    synthetic.includes(operation) || certain.some((each) => each.operation.id === operation.id);
  // The position by which all writes of the value had taken effect, or Infinity if one crashed.
  let over = -Infinity;
  for (const writer of writers) {
    over = Math.max(over, isCertain(writer) ? writer.operation.return : Infinity);
  }
  const only = times === 1 ? writers[0] : undefined;
  const firstToComplete = (
    matches: (each: OperationEffect) => boolean,
  ): OperationEffect | undefined =>
    certain
      .filter((each) => each !== entry && matches(each))
      .toSorted((a, b) => a.operation.return - b.operation.return)[0];
  const seen = only && firstToComplete(({ effect }) => isDefinedAndEqual(effect.requires, value));
  const isSeenFirst = seen !== undefined && seen.operation.return < over;
  if (isSeenFirst) over = seen.operation.return;
  const witness = firstToComplete(
    (each) =>
      (each.operation.invoke > over || isCasReplacingOneTimeValue(each, value, times)) &&
      each.operation.return < entry.operation.invoke &&
      writesOrReadsOtherValue(each, value),
  );
  if (witness === undefined) return undefined;
  const gap = phrases.earlier(witness.operation, entry.operation);
  const before =
    isSeenFirst && !isCasReplacingOneTimeValue(witness, value, times)
      ? `; ${formatTruncatedValue(value)} had already been observed by ${phrases.completion(seen.operation)}, in a ` +
        `response to ${phrases.process(seen.operation.process)}`
      : '';
  return `${formatObservation(entry, value, phrases)}, but ${formatOverwriteClause(witness, phrases)}${gap}${before}`;
}

/** Returns true if the state certainly differed from `value` at some point during the operation. */
function writesOrReadsOtherValue({ effect }: OperationEffect, value: Json): boolean {
  if (effect.produces !== undefined) return !sameJson(effect.produces, value);
  return effect.requires !== undefined && !sameJson(effect.requires, value);
}

function formatOverwriteClause({ operation, effect }: OperationEffect, phrases: Phrases): string {
  const { produces, requires = null } = effect;
  if (produces === undefined) {
    const was =
      requires === null
        ? 'the value had been found absent'
        : `${formatTruncatedValue(requires)} had been read`;
    return `${was} ${phrases.completedBy(operation)}`;
  }
  const what = produces === null ? 'a deletion' : formatTruncatedValue(produces);
  return `${what} had been acknowledged ${phrases.completedBy(operation)}`;
}
