import type { Json, Model, Operation } from '../../checker/index.ts';
import { canonicalJson, listOf } from '../../checker/internal.ts';

const ADDS: ReadonlySet<string> = new Set(['add', 'append']);

/**
 * Returns the acknowledged mutations that a read of the whole key evidently missed. This heuristic
 * needs no search, so it can run on every key. It only guides the final reads.
 */
export function missedWrites(
  read: Operation,
  mutations: readonly Operation[],
  model: Model,
): readonly Operation[] {
  const { output } = read;
  const due = mutations.filter((each) => each.applied && each.return < read.invoke);
  if (model.name === 'counter') {
    // All increments of one counter have the same sign.
    let sum = 0;
    return due.filter(({ input }) => (sum += Math.abs(Number(input))) > Math.abs(Number(output)));
  }
  if (model.name === 'set' || model.name === 'append-list') {
    const elements = new Set(listOf(output).map(canonicalJson));
    return due.filter(({ f, input }) => ADDS.has(f) && !elements.has(canonicalJson(input)));
  }
  const text = typeof output === 'string' ? output : '';
  const isPart = (value: Json): boolean => typeof value === 'string' && text.includes(value);
  const hasAppends = mutations.some(({ f }) => f === 'append');
  const isPrefix = (value: Json): boolean => hasAppends && (value === null || isPart(value));
  const found = canonicalJson(output);
  // The latest time at which a write of the value that was read may have taken effect.
  const writtenBy = mutations.reduce((max, each) => {
    const value = model.overwrite?.(each)?.produces;
    const isSource = value !== undefined && (canonicalJson(value) === found || isPrefix(value));
    return isSource ? Math.max(max, each.return) : max;
  }, -Infinity);
  return due.filter(
    (each) =>
      each.invoke > writtenBy &&
      (each.f === 'append' ? !isPart(each.input) : model.overwrite?.(each)?.produces !== undefined),
  );
}
