import type { Json, Operation } from '../../history/history.ts';
import { sameJson } from '../../history/json.ts';
import type { Overwrite } from '../../models/model.ts';
import { show } from '../../models/register.ts';
import type { Phrases } from '../phrases.ts';
import { onlyRefused } from '../refused.ts';
import type { Scene } from '../sentence.ts';

/** An operation, with the state that it requires and the one that it produces. */
interface Act {
  readonly operation: Operation;
  readonly effect: Overwrite;
}

/**
 * Explains a wrong value in a register: one that nobody wrote, one that two CAS replaced though it
 * had been there only once, or one that had already been overwritten.
 *
 * @returns undefined when the object is not a register, or the counterexample shows something else
 */
export function valueSentence(scene: Scene): string | undefined {
  const { model, strong, before, say } = scene;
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
      overAlready(act, value, { times, writers, certain, own: scene.own, say });
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Explains a value that nobody wrote, except perhaps in operations that failed. */
function unwritten({ model, before, whole, say }: Scene, act: Act, value: Json): string {
  const until = act.operation.return;
  const isWriter = (operation: Operation): boolean =>
    isSame(model.overwrite?.(operation)?.produces, value) || mayEnd(operation, value);
  const isEver =
    before !== undefined && (sameJson(value, model.initial) || whole.begun(until).some(isWriter));
  // What was written before the counterexample begins does not explain why it is there now.
  const from = isEver ? before.position : undefined;
  const refused = whole.refused(isWriter, { from, until });
  const what = told(act, value, say);
  if (refused.length > 0 && !isEver) {
    return `${what}, ${value === null ? 'but' : 'which'} ${onlyRefused(refused, say, value === null ? 'it' : undefined)}`;
  }
  const write = value === null ? 'delete it' : `write ${show(value)}`;
  if (before === undefined) return `${what}, but nobody had begun to ${write} by then`;
  const left = `all that happened before had left ${model.describeState(before.state)}`;
  return refused.length > 0
    ? `${what}, but ${left}, and since then ${onlyRefused(refused, say, value === null ? 'it' : show(value))}`
    : `${what}, but ${left}, and nobody had begun to ${write} since`;
}

/** A text ends with what was last appended to it. So this operation may have produced the value. */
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

/** The part of the result that depends on the value. */
function told({ operation, effect }: Act, value: Json, say: Phrases): string {
  if (effect.produces === undefined) {
    return `${say.named(operation)} ${value === null ? 'found it absent' : `returned ${show(value)}`}`;
  }
  return `${say.named(operation)} ${say.result(operation)} and expects ${show(value)}`;
}

/** True for a CAS that replaced the value, if the value was the state only once. */
function leaves({ effect }: Act, value: Json, times: number): boolean {
  const isEnd = effect.produces !== undefined && !isSame(effect.produces, value);
  return times === 1 && isEnd && isSame(effect.requires, value);
}

/** Explains two CAS that replaced the same value, though it had been there only once. */
function spentTwice(
  act: Act,
  value: Json,
  parts: { readonly times: number; readonly certain: readonly Act[]; readonly scene: Scene },
): string | undefined {
  const { times, certain, scene } = parts;
  const { before, model, say } = scene;
  if (!leaves(act, value, times)) return undefined;
  const other = certain.find((each) => each !== act && leaves(each, value, times));
  if (other === undefined) return undefined;
  const [first, second] = [other, act].map(
    ({ operation }) => `${say.named(operation)} ${say.result(operation)}`,
  );
  const since =
    before === undefined
      ? ''
      : ` since all that happened before had left ${model.describeState(before.state)}`;
  return `${first}, and ${second}: both expect ${show(value)}, which was there only once${since}`;
}

/**
 * Explains a value that was certainly overwritten when an operation saw it. There must be a
 * witness: an operation that was answered before this one began, and that left or saw another
 * value. In addition, one of these must hold:
 *
 * - Every write of the value had completed before the witness began.
 * - The value was written only once, and somebody had seen it before the witness began.
 * - The value was written only once, and the witness is a CAS that replaced it.
 *
 * Then the value cannot be there any more. At some instant of the witness the state was another
 * one, and all writes of the value had taken effect before, so it could not return.
 */
function overAlready(
  act: Act,
  value: Json,
  parts: {
    /** How many times the value can have become the state. */
    readonly times: number;
    readonly writers: readonly Act[];
    readonly certain: readonly Act[];
    readonly own: readonly Operation[];
    readonly say: Phrases;
  },
): string | undefined {
  const { times, writers, certain, own, say } = parts;
  const isCertain = ({ operation }: Act): boolean =>
    own.includes(operation) || certain.some((each) => each.operation.id === operation.id);
  // When all writes of the value had certainly taken effect; Infinity if one of them crashed.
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
  const gap = say.earlier(witness.operation, act.operation);
  const before =
    isSeenFirst && !leaves(witness, value, times)
      ? `; ${show(value)} had been there by ${say.completion(seen.operation)} already, ` +
        `when ${say.process(seen.operation.process)} was answered`
      : '';
  return `${told(act, value, say)}, but ${newer(witness, say)}${gap}${before}`;
}

/** Whether the state certainly had another value at some instant of the operation. */
function differs({ effect }: Act, value: Json): boolean {
  if (effect.produces !== undefined) return !sameJson(effect.produces, value);
  return effect.requires !== undefined && !sameJson(effect.requires, value);
}

function newer({ operation, effect }: Act, say: Phrases): string {
  const { produces, requires = null } = effect;
  if (produces === undefined) {
    const was = requires === null ? 'it had been found absent' : `${show(requires)} had been read`;
    return `${was} ${say.completedBy(operation)}`;
  }
  const what = produces === null ? 'its deletion' : show(produces);
  return `${what} had been acknowledged ${say.completedBy(operation)}`;
}
