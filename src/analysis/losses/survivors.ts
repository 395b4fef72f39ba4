import type { Operation } from '../../../checker/index.ts';
import { asArrayOrEmpty, canonicalJson } from '../../../checker/internal.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { type ReadWriteValueExtractor, REGISTER_EXTRACTOR } from '../anomalies/provenance.ts';
import { isRead } from '../anomalies/relaxation.ts';
import { PrefixMaximumIndex } from '../anomalies/running-maximum.ts';
import { cutHistory, findWindow, type Weakening, weakenOutcomes } from './weakening.ts';

/**
 * Like `weakenOutcomes`, but a write keeps its completion if an operation outside the windows has
 * observed its unique value. Such a write was not lost, so it cannot take effect later. This limit
 * needs no search, and so also serves the specialized engines and the checks of isolation.
 */
export function weakenExceptSurvivors(
  operations: readonly Operation[],
  weakening: Weakening,
  values: ReadWriteValueExtractor,
  isReadOnly: (operation: Operation) => boolean,
): readonly Operation[] {
  const recorded = cutHistory(operations, weakening);
  const inside = new Set(recorded.filter((one) => findWindow(one, weakening)));
  if (inside.size === 0) return recorded;
  const { writers, firstWrites } = indexWriters(
    recorded.filter(({ applied }) => applied),
    values,
  );
  const endNs = Math.max(...weakening.windows.map((one) => one.endNs));
  const mayBeLost = (one: Operation): boolean =>
    inside.has(one) || (one.outcome === 'info' && one.invokeTime < endNs);
  const firstRemoval =
    recorded.find((one) => mayBeLost(one) && removesCell(one))?.invoke ?? Infinity;
  const [survivors, lagging] = [new Map<number, Operation>(), new Set<number>()];
  for (const one of recorded) {
    if (one.outcome !== 'ok' || inside.has(one)) continue;
    const mayLag = one.invokeTime < weakening.lagEndNs && isReadOnly(one);
    if (mayLag && one.return > firstRemoval && hasAbsentCell(one)) lagging.add(one.id);
    for (const value of values.observes(one, firstWrites)) {
      const sources = writers.get(canonicalJson(value)) ?? [];
      const [writer, other] = sources;
      if (mayLag && sources.some(mayBeLost)) lagging.add(one.id);
      else if (writer !== undefined && other === undefined && inside.has(writer))
        getOrCreate(survivors, writer.id, () => withoutReads(writer));
    }
  }
  return weakenOutcomes(recorded, weakening)
    .filter(({ id }) => !lagging.has(id))
    .map((one) => survivors.get(one.id) ?? one);
}

/**
 * Returns the reads of a register, inside the windows, that miss a write from outside them. No allowed
 * loss explains such a read, and the next write would remove the only other evidence.
 */
export function findReadsBehindDurableWrites(
  recorded: readonly Operation[],
  weakening: Weakening,
): readonly Operation[] {
  const changes = recorded.filter((one) => one.applied && !isRead(one));
  const { writers, firstWrites } = indexWriters(changes, REGISTER_EXTRACTOR);
  const removals = changes.filter(
    (one) =>
      one.f === 'delete' || REGISTER_EXTRACTOR.writes(one).some((v) => v === null || v === ''),
  );
  const newestDurable = new PrefixMaximumIndex(
    changes.filter((one) => !findWindow(one, weakening)),
    (one) => one.return,
    (one) => one.invoke,
  );
  return recorded.filter((read) => {
    if (!isRead(read) || !findWindow(read, weakening)) return false;
    const durable = newestDurable.highestBefore(read.invoke);
    if (durable === undefined || read.invokeTime < weakening.lagEndNs) return false;
    const values = REGISTER_EXTRACTOR.observes(read, firstWrites);
    const sources =
      values.length > 0 ? values.flatMap((v) => writers.get(canonicalJson(v)) ?? []) : removals;
    return sources.every((one) => one.return < durable.invoke || one.invoke > read.return);
  });
}

function removesCell({ input }: Operation): boolean {
  return asArrayOrEmpty(input).some((step) => asArrayOrEmpty(step)[0] === 'delete');
}

function hasAbsentCell({ output }: Operation): boolean {
  return asArrayOrEmpty(output).some((step) => asArrayOrEmpty(step)[2] === null);
}

/** Returns the operations that were the only ones to write a value which another one has observed. */
export function findObservedWriters(
  attempts: readonly Operation[],
  values: ReadWriteValueExtractor,
): ReadonlySet<Operation> {
  const { writers, firstWrites } = indexWriters(attempts, values);
  const observed = new Set<Operation>();
  for (const one of attempts.filter(({ outcome }) => outcome === 'ok'))
    for (const value of values.observes(one, firstWrites)) {
      const [writer, other] = writers.get(canonicalJson(value)) ?? [];
      if (writer !== undefined && writer !== one && other === undefined) observed.add(writer);
    }
  return observed;
}

function indexWriters(attempts: readonly Operation[], values: ReadWriteValueExtractor) {
  const writers = new Map<string, Operation[]>();
  for (const one of attempts)
    for (const value of values.writes(one))
      getOrCreate(writers, canonicalJson(value), () => []).push(one);
  const firstWrites = new Map(
    Array.from(writers, ([value, [first]]) => [value, first?.invoke ?? 0]),
  );
  return { writers, firstWrites };
}

/** A transaction may survive although another one that it has read is lost. */
function withoutReads(operation: Operation): Operation {
  if (operation.f !== 'txn') return operation;
  const steps = asArrayOrEmpty(operation.input).filter((step) => {
    const [type] = asArrayOrEmpty(step);
    return type !== 'r' && type !== 'read';
  });
  return { ...operation, input: steps, output: steps };
}
