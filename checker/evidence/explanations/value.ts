import type { Json, Operation } from '../../history/history.ts';
import { sameJson } from '../../history/json.ts';
import type { Overwrite } from '../../models/model.ts';
import { show } from '../../models/register.ts';
import { describePriorState, type Phrases } from '../phrases.ts';
import { formatOnlyFailedWriters } from '../failed-writes.ts';
import type { ExplanationContext } from '../explanation.ts';

/** An operation with the state that it requires and the state that it produces. */
interface OperationEffect {
  readonly operation: Operation;
  readonly effect: Overwrite;
}

/**
 * Explains a wrong register value: one that was never written, one that two CAS operations replaced
 * although it was present only once, or one that had already been overwritten. Returns undefined if
 * the object is not a register or none of these cases applies.
 */
export function explainRegisterViolation(context: ExplanationContext): string | undefined {
  const { model, strong, before, phrases } = context;
  const all = pairWithEffects(context, context.all);
  const certain = pairWithEffects(context, strong);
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
    const found =
      explainDoubleCas(entry, value, { times, certain, context }) ??
      explainOverwrittenValue(entry, value, {
        times,
        writers,
        certain,
        own: context.synthetic,
        phrases,
      });
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Explains a value that was never written, except possibly by failed operations. */
function explainUnwrittenValue(
  { model, before, whole, phrases }: ExplanationContext,
  entry: OperationEffect,
  value: Json,
): string {
  const until = entry.operation.return;
  const isWriter = (operation: Operation): boolean =>
    isDefinedAndEqual(model.overwrite?.(operation)?.produces, value) ||
    isAppendOfSuffix(operation, value);
  const isEver =
    before !== undefined &&
    (sameJson(value, model.initial) || whole.invokedBefore(until).some(isWriter));
  // Writes before the start of the counterexample cannot explain the value.
  const from = isEver ? before.position : undefined;
  const failed = whole.failedOperations(isWriter, { from, until });
  const what = formatObservation(entry, value, phrases);
  if (failed.length > 0 && !isEver) {
    return `${what}, ${value === null ? 'but' : 'which'} ${formatOnlyFailedWriters(failed, phrases, value === null ? 'it' : undefined)}`;
  }
  const write = value === null ? 'deletion' : `write of ${show(value)}`;
  if (before === undefined) return `${what}, but no ${write} had been invoked by then`;
  const left = describePriorState(before.state, model, phrases);
  return failed.length > 0
    ? `${what}, but ${left}, and since then ${formatOnlyFailedWriters(failed, phrases, value === null ? 'it' : show(value))}`
    : `${what}, but ${left}, and no ${write} had been invoked since`;
}

/** Returns true for an append of a suffix of `value`, which may have produced the value. */
function isAppendOfSuffix({ f, input }: Operation, value: Json): boolean {
  if (f !== 'append' || typeof input !== 'string' || typeof value !== 'string') return false;
  return input !== '' && value.endsWith(input);
}

function pairWithEffects(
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
    return `${phrases.named(operation)} ${value === null ? 'found no value' : `returned ${show(value)}`}`;
  }
  return `${phrases.named(operation)} ${phrases.result(operation)} and expected ${show(value)}`;
}

/** Returns true for a CAS that replaced a value that was the state only once. */
function replacesUniqueValue({ effect }: OperationEffect, value: Json, times: number): boolean {
  const isEnd = effect.produces !== undefined && !isDefinedAndEqual(effect.produces, value);
  return times === 1 && isEnd && isDefinedAndEqual(effect.requires, value);
}

/** Explains two CAS operations that both replaced a value that was the state only once. */
function explainDoubleCas(
  entry: OperationEffect,
  value: Json,
  options: {
    readonly times: number;
    readonly certain: readonly OperationEffect[];
    readonly context: ExplanationContext;
  },
): string | undefined {
  const { times, certain, context } = options;
  const { before, model, phrases } = context;
  if (!replacesUniqueValue(entry, value, times)) return undefined;
  const other = certain.find((each) => each !== entry && replacesUniqueValue(each, value, times));
  if (other === undefined) return undefined;
  const [first, second] = [other, entry].map(
    ({ operation }) => `${phrases.named(operation)} ${phrases.result(operation)}`,
  );
  const since =
    before === undefined ? '' : ` since ${describePriorState(before.state, model, phrases)}`;
  return `${first}, and ${second}: both expected ${show(value)}, but the register was in that state only once${since}`;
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
  entry: OperationEffect,
  value: Json,
  options: {
    /** The maximum number of times that the value can have become the state. */
    readonly times: number;
    readonly writers: readonly OperationEffect[];
    readonly certain: readonly OperationEffect[];
    readonly own: readonly Operation[];
    readonly phrases: Phrases;
  },
): string | undefined {
  const { times, writers, certain, own, phrases } = options;
  const isCertain = ({ operation }: OperationEffect): boolean =>
    own.includes(operation) || certain.some((each) => each.operation.id === operation.id);
  // The position by which all writes of the value had taken effect, or Infinity if one crashed.
  let over = -Infinity;
  for (const writer of writers) {
    over = Math.max(over, isCertain(writer) ? writer.operation.return : Infinity);
  }
  const only = times === 1 ? writers[0] : undefined;
  const seen = certain
    .filter(
      (each) =>
        each !== entry && only !== undefined && isDefinedAndEqual(each.effect.requires, value),
    )
    .toSorted((a, b) => a.operation.return - b.operation.return)[0];
  const isSeenFirst = seen !== undefined && seen.operation.return < over;
  if (isSeenFirst) over = seen.operation.return;
  const witness = certain
    .filter(
      (each) =>
        each !== entry &&
        (each.operation.invoke > over || replacesUniqueValue(each, value, times)) &&
        each.operation.return < entry.operation.invoke &&
        provesStateDiffered(each, value),
    )
    .toSorted((a, b) => a.operation.return - b.operation.return)[0];
  if (witness === undefined) return undefined;
  const gap = phrases.earlier(witness.operation, entry.operation);
  const before =
    isSeenFirst && !replacesUniqueValue(witness, value, times)
      ? `; ${show(value)} had already been observed by ${phrases.completion(seen.operation)}, in a ` +
        `response to ${phrases.process(seen.operation.process)}`
      : '';
  return `${formatObservation(entry, value, phrases)}, but ${formatNewerValue(witness, phrases)}${gap}${before}`;
}

/** Returns true if the state certainly differed from `value` at some point during the operation. */
function provesStateDiffered({ effect }: OperationEffect, value: Json): boolean {
  if (effect.produces !== undefined) return !sameJson(effect.produces, value);
  return effect.requires !== undefined && !sameJson(effect.requires, value);
}

function formatNewerValue({ operation, effect }: OperationEffect, phrases: Phrases): string {
  const { produces, requires = null } = effect;
  if (produces === undefined) {
    const was =
      requires === null ? 'the value had been found absent' : `${show(requires)} had been read`;
    return `${was} ${phrases.completedBy(operation)}`;
  }
  const what = produces === null ? 'a deletion' : show(produces);
  return `${what} had been acknowledged ${phrases.completedBy(operation)}`;
}
