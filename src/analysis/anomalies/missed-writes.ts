import type { Json, Model, Operation } from '../../../checker/index.ts';
import { asArrayOrEmpty, asObjectOrEmpty, canonicalJson } from '../../../checker/internal.ts';
import { confirmObservedWrites } from './observed-values.ts';

const ADDITIVE_OPERATIONS: ReadonlySet<string> = new Set(['add', 'append']);

/** Returns the acknowledged or observed mutations of a key that each of `reads` evidently missed. */
export function findWritesMissedByAll(
  reads: readonly Operation[],
  operations: readonly Operation[],
  model: Model,
): readonly Operation[] {
  if (reads.length === 0) return [];
  const mutations = confirmObservedWrites(operations, model);
  const distinct = new Map(reads.map((read) => [model.effectKey(read), read]));
  const missed = Array.from(
    distinct.values(),
    (read) => new Set(findWritesMissedByRead(read, mutations, model).map(({ id }) => id)),
  );
  return operations.filter(({ id }) => missed.every((ids) => ids.has(id)));
}

/**
 * Returns the acknowledged mutations that a read of the whole key evidently missed. This needs no
 * search, so it can run on every key, but it may overlook a mutation.
 */
export function findWritesMissedByRead(
  read: Operation,
  mutations: readonly Operation[],
  model: Model,
): readonly Operation[] {
  const { output } = read;
  const due = mutations.filter((each) => each.applied && each.return < read.invoke);
  if (model.name === 'kubernetes') return due.filter((each) => isNewerThanList(each, output));
  if (model.name === 'counter') {
    // All increments of one counter have the same sign.
    let sum = 0;
    return due.filter(({ input }) => (sum += Math.abs(Number(input))) > Math.abs(Number(output)));
  }
  if (model.name === 'set' || model.name === 'append-list') {
    const elements = new Set(asArrayOrEmpty(output).map(canonicalJson));
    return due.filter(
      ({ f, input }) => ADDITIVE_OPERATIONS.has(f) && !elements.has(canonicalJson(input)),
    );
  }
  const text = typeof output === 'string' ? output : '';
  const isPart = (value: Json): boolean => typeof value === 'string' && text.includes(value);
  const hasAppends = mutations.some(({ f }) => f === 'append');
  const firstAppends = mutations.filter(
    ({ f, input }) => f === 'append' && typeof input === 'string' && text.startsWith(input),
  );
  // After a delete, the text is empty or begins with a later append.
  const isPrefix = (value: Json, { invoke }: Operation): boolean =>
    value === null
      ? output === '' || firstAppends.some((append) => append.return >= invoke)
      : hasAppends && isPart(value);
  const found = canonicalJson(output);
  const sources = mutations.filter((each) => {
    const value = model.overwrite?.(each)?.produces;
    return value !== undefined && (canonicalJson(value) === found || isPrefix(value, each));
  });
  // The latest time at which a write of the value that was read may have taken effect.
  const writtenBy = sources.reduce((max, each) => Math.max(max, each.return), -Infinity);
  // A compare-and-set follows the only write of the value that it found, even if the two overlap.
  const isUnique = sources.length === 1 && !hasAppends && found !== canonicalJson(model.initial);
  const replacesValue = (mutation: Operation): boolean => {
    const expected = isUnique ? model.overwrite?.(mutation)?.requires : undefined;
    return expected !== undefined && canonicalJson(expected) === found;
  };
  return due.filter(
    (each) =>
      (each.invoke > writtenBy || replacesValue(each)) &&
      (each.f === 'append' ? !isPart(each.input) : model.overwrite?.(each)?.produces !== undefined),
  );
}

/**
 * Returns an acknowledged write of a register that the read misses because a compare-and-set has raced
 * with it. The value of the read comes from a chain of comparisons, each of which found the only write
 * of a value. No other write lies inside that chain, so one that follows its start follows all of it.
 */
export function findWriteLostInRace(
  read: Operation,
  mutations: readonly Operation[],
  model: Model,
): Operation | undefined {
  const toJson = (value: Json | undefined): string | undefined =>
    value === undefined ? undefined : canonicalJson(value);
  const writers = Map.groupBy(mutations, (each) => toJson(model.overwrite?.(each)?.produces));
  writers.delete(undefined);
  writers.delete(toJson(model.initial));
  const findOnlyWriter = (value: Json | undefined): Operation | undefined => {
    const [writer, other] = writers.get(toJson(value)) ?? [];
    return other === undefined ? writer : undefined;
  };
  const chain = new Set<Operation>();
  let startedBy = Infinity;
  let one = findOnlyWriter(read.output);
  for (; one && !chain.has(one); one = findOnlyWriter(model.overwrite?.(one)?.requires)) {
    chain.add(one);
    startedBy = Math.min(startedBy, one.return);
  }
  if (chain.size < 2) return undefined;
  return mutations.find(
    (each) =>
      each.invoke > startedBy &&
      each.return < read.invoke &&
      !chain.has(each) &&
      model.overwrite?.(each)?.produces !== undefined,
  );
}

/** The model allows a list from a cache to lag. A deletion without a revision is missed if its version remains. */
function isNewerThanList({ f, input, output }: Operation, list: Json): boolean {
  const { revision, objects = null, cached } = asObjectOrEmpty(list);
  if (cached === true) return false;
  if (f !== 'delete' || output !== null)
    return Number(asObjectOrEmpty(output)['revision']) > Number(revision);
  const { name, mod } = asObjectOrEmpty(input);
  return asArrayOrEmpty(objects)
    .map(asObjectOrEmpty)
    .some((one) => one['name'] === name && one['mod'] === mod);
}
