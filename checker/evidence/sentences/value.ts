import type { Json, Operation } from '../../history/history.ts';
import { sameJson } from '../../history/json.ts';
import type { Overwrite } from '../../models/model.ts';
import { show } from '../../models/register.ts';
import { describePriorState, type Phrases } from '../phrases.ts';
import { onlyRefused } from '../refused.ts';
import type { Scene } from '../sentence.ts';

/** An operation with the state that it requires and the state that it produces. */
interface Act {
  readonly operation: Operation;
  readonly effect: Overwrite;
}

/**
 * Explains a wrong register value: one that was never written, one that two CAS operations replaced
 * although it was present only once, or one that had already been overwritten. Returns undefined if
 * the object is not a register or none of these cases applies.
 */
export function valueSentence(scene: Scene): string | undefined {
  const { model, strong, before, phrases } = scene;
  const all = actsOf(scene, scene.all);
  const certain = actsOf(scene, strong);
  if (all === undefined || certain === undefined) return undefined;
  const byReturn = certain.toSorted((a, b) => b.operation.return - a.operation.return);
  for (const act of byReturn) {
    const value = act.effect.requires;
    if (value === undefined) continue;
    const begins = before === undefined ? model.initial : before.state;
    const isInitial = sameJson(value, model.initial) && sameJson(begins, model.initial);
    const writers = all.filter(({ effect }) => isSame(effect.produces, value));
    if (writers.length === 0 && !isInitial) return unwritten(scene, act, value);
    const times = writers.length + (isInitial ? 1 : 0);
    const found =
      spentTwice(act, value, { times, certain, scene }) ??
      overAlready(act, value, { times, writers, certain, own: scene.own, phrases });
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Explains a value that was never written, except possibly by failed operations. */
function unwritten({ model, before, whole, phrases }: Scene, act: Act, value: Json): string {
  const until = act.operation.return;
  const isWriter = (operation: Operation): boolean =>
    isSame(model.overwrite?.(operation)?.produces, value) || mayEnd(operation, value);
  const isEver =
    before !== undefined && (sameJson(value, model.initial) || whole.begun(until).some(isWriter));
  // Writes before the start of the counterexample cannot explain the value.
  const from = isEver ? before.position : undefined;
  const refused = whole.refused(isWriter, { from, until });
  const what = told(act, value, phrases);
  if (refused.length > 0 && !isEver) {
    return `${what}, ${value === null ? 'but' : 'which'} ${onlyRefused(refused, phrases, value === null ? 'it' : undefined)}`;
  }
  const write = value === null ? 'deletion' : `write of ${show(value)}`;
  if (before === undefined) return `${what}, but no ${write} had been invoked by then`;
  const left = describePriorState(before.state, model, phrases);
  return refused.length > 0
    ? `${what}, but ${left}, and since then ${onlyRefused(refused, phrases, value === null ? 'it' : show(value))}`
    : `${what}, but ${left}, and no ${write} had been invoked since`;
}

/** Returns true for an append of a suffix of `value`, which may have produced the value. */
function mayEnd({ f, input }: Operation, value: Json): boolean {
  if (f !== 'append' || typeof input !== 'string' || typeof value !== 'string') return false;
  return input !== '' && value.endsWith(input);
}

function actsOf({ model }: Scene, operations: readonly Operation[]): readonly Act[] | undefined {
  const acts: Act[] = [];
  for (const operation of operations) {
    const effect = model.overwrite?.(operation);
    if (effect === undefined) return undefined;
    acts.push({ operation, effect });
  }
  return acts;
}

function isSame(a: Json | undefined, b: Json): boolean {
  return a !== undefined && sameJson(a, b);
}

/** Formats an operation and the value that it observed. */
function told({ operation, effect }: Act, value: Json, phrases: Phrases): string {
  if (effect.produces === undefined) {
    return `${phrases.named(operation)} ${value === null ? 'found no value' : `returned ${show(value)}`}`;
  }
  return `${phrases.named(operation)} ${phrases.result(operation)} and expected ${show(value)}`;
}

/** Returns true for a CAS that replaced a value that was the state only once. */
function leaves({ effect }: Act, value: Json, times: number): boolean {
  const isEnd = effect.produces !== undefined && !isSame(effect.produces, value);
  return times === 1 && isEnd && isSame(effect.requires, value);
}

/** Explains two CAS operations that both replaced a value that was the state only once. */
function spentTwice(
  act: Act,
  value: Json,
  parts: { readonly times: number; readonly certain: readonly Act[]; readonly scene: Scene },
): string | undefined {
  const { times, certain, scene } = parts;
  const { before, model, phrases } = scene;
  if (!leaves(act, value, times)) return undefined;
  const other = certain.find((each) => each !== act && leaves(each, value, times));
  if (other === undefined) return undefined;
  const [first, second] = [other, act].map(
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
function overAlready(
  act: Act,
  value: Json,
  parts: {
    /** The maximum number of times that the value can have become the state. */
    readonly times: number;
    readonly writers: readonly Act[];
    readonly certain: readonly Act[];
    readonly own: readonly Operation[];
    readonly phrases: Phrases;
  },
): string | undefined {
  const { times, writers, certain, own, phrases } = parts;
  const isCertain = ({ operation }: Act): boolean =>
    own.includes(operation) || certain.some((each) => each.operation.id === operation.id);
  // The position by which all writes of the value had taken effect, or Infinity if one crashed.
  let over = -Infinity;
  for (const writer of writers) {
    over = Math.max(over, isCertain(writer) ? writer.operation.return : Infinity);
  }
  const only = times === 1 ? writers[0] : undefined;
  const seen = certain
    .filter((each) => each !== act && only !== undefined && isSame(each.effect.requires, value))
    .toSorted((a, b) => a.operation.return - b.operation.return)[0];
  const isSeenFirst = seen !== undefined && seen.operation.return < over;
  if (isSeenFirst) over = seen.operation.return;
  const witness = certain
    .filter(
      (each) =>
        each !== act &&
        (each.operation.invoke > over || leaves(each, value, times)) &&
        each.operation.return < act.operation.invoke &&
        differs(each, value),
    )
    .toSorted((a, b) => a.operation.return - b.operation.return)[0];
  if (witness === undefined) return undefined;
  const gap = phrases.earlier(witness.operation, act.operation);
  const before =
    isSeenFirst && !leaves(witness, value, times)
      ? `; ${show(value)} had already been observed by ${phrases.completion(seen.operation)}, in a ` +
        `response to ${phrases.process(seen.operation.process)}`
      : '';
  return `${told(act, value, phrases)}, but ${newer(witness, phrases)}${gap}${before}`;
}

/** Returns true if the state certainly differed from `value` at some point during the operation. */
function differs({ effect }: Act, value: Json): boolean {
  if (effect.produces !== undefined) return !sameJson(effect.produces, value);
  return effect.requires !== undefined && !sameJson(effect.requires, value);
}

function newer({ operation, effect }: Act, phrases: Phrases): string {
  const { produces, requires = null } = effect;
  if (produces === undefined) {
    const was =
      requires === null ? 'the value had been found absent' : `${show(requires)} had been read`;
    return `${was} ${phrases.completedBy(operation)}`;
  }
  const what = produces === null ? 'a deletion' : show(produces);
  return `${what} had been acknowledged ${phrases.completedBy(operation)}`;
}
