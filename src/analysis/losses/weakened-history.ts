import { type Columns, columnsOf, type Json, type Operation } from '../../../checker/index.ts';
import { asArrayOrEmpty, canonicalJson } from '../../../checker/internal.ts';
import type { ReadWriteValueExtractor } from '../anomalies/provenance.ts';
import { makeIndeterminate } from '../anomalies/relaxation.ts';
import { listOperations } from '../eventual/history.ts';
import { findObservedWriters } from './survivors.ts';
import { type AllowedFlaws, hasFlawedWrites, isWithin, mayHaveTakenEffect } from './weakening.ts';

const UPDATE_FUNCTIONS: ReadonlySet<string> = new Set([
  'add',
  'incr',
  'broadcast',
  'send',
  'acquire',
  'upload',
]);
const OBSERVING_STEPS: ReadonlySet<Json | undefined> = new Set(['r', 'read', 'if']);

const TRANSACTION_VERSIONS: ReadWriteValueExtractor = {
  writes: ({ key, input }) => listVersions(key, input, false),
  observes: ({ key, output, applied }) => (applied ? listVersions(key, output, true) : []),
};

/**
 * Weakens a history for the checks of isolation and convergence, which do not search for an order. A
 * write that may be lost or may have failed gets an unknown outcome. It cannot take effect late and so
 * hide a stale read, because a transaction keeps its completion if any other one has observed it.
 */
export function weakenWrites(columns: Columns, model: string, allowed: AllowedFlaws): Columns {
  if (!hasFlawedWrites(allowed)) return columns;
  const [recorded, failed] = [listOperations(columns), listOperations(columns.refused)];
  const observed =
    model === 'lease-timing'
      ? findObservedGrants(recorded)
      : findObservedWriters(recorded, TRANSACTION_VERSIONS);
  const weakened = recorded.map((one) => {
    const isRepeated = isWithin(allowed.repeated, one);
    const isUpdate = UPDATE_FUNCTIONS.has(one.f) || TRANSACTION_VERSIONS.writes(one).length > 0;
    // A declined transaction that has taken effect also explains its own or another failed comparison.
    const isUnknown = one.applied
      ? isUpdate && !observed.has(one) && isWithin(allowed.lost, one)
      : (observed.has(one) || one.f === 'txn') &&
        (isRepeated || isWithin(allowed.appliedDespiteFailure, one));
    return isUnknown ? makeIndeterminate(one) : isRepeated ? withoutRepetitions(one) : one;
  });
  // A set or a log shows the repeated value itself, which its kind then excuses.
  const repetitions =
    model === 'eventual-counter'
      ? recorded.filter((one) => UPDATE_FUNCTIONS.has(one.f) && isWithin(allowed.repeated, one))
      : [];
  // Only the times of these copies matter, but no two events may have the same position.
  const end = [...recorded, ...failed].reduce(
    (max, one) => Math.max(max, one.return < Infinity ? one.return : one.invoke),
    0,
  );
  const copies = repetitions.map((one, i) => ({ ...makeIndeterminate(one), invoke: end + 1 + i }));
  const mayBeApplied = (one: Operation): boolean => mayHaveTakenEffect(one, allowed);
  return columnsOf(
    [...weakened, ...copies, ...failed.filter(mayBeApplied)].toSorted(
      (a, b) => a.invoke - b.invoke,
    ),
    failed.filter((one) => !mayBeApplied(one)),
  );
}

/** Returns the grants of leases that caused a refusal before any other grant could. */
function findObservedGrants(operations: readonly Operation[]): ReadonlySet<Operation> {
  const observed = Map.groupBy(operations, ({ key }) => key)
    .values()
    .flatMap((own) =>
      own.filter((grant) => {
        const rival = own.find((one) => one !== grant && one.applied && one.return > grant.invoke);
        const untilPosition = rival?.invoke ?? Infinity;
        return (
          grant.applied &&
          own.some((one) => !one.applied && one.invoke > grant.return && one.return < untilPosition)
        );
      }),
    );
  return new Set(observed);
}

function listVersions(key: string | undefined, steps: Json, isRead: boolean): readonly Json[] {
  return asArrayOrEmpty(steps).flatMap((step) => {
    const [type, name = null, value = null] = asArrayOrEmpty(step);
    if (type === undefined || OBSERVING_STEPS.has(type) !== isRead) return [];
    const values = isRead && Array.isArray(value) ? asArrayOrEmpty(value) : [value];
    return values.flatMap((each) => (isRead && each === null ? [] : [[key ?? null, name, each]]));
  });
}

/** Keeps the first occurrence of each element in the lists that a transaction has read. */
function withoutRepetitions(one: Operation): Operation {
  if (one.f !== 'txn' || one.outcome !== 'ok' || !one.applied) return one;
  const output = asArrayOrEmpty(one.output).map((step): Json => {
    const [type = null, name = null, list, ...mark] = asArrayOrEmpty(step);
    if (type !== 'r' || !Array.isArray(list)) return step;
    const distinct = new Map(asArrayOrEmpty(list).map((each) => [canonicalJson(each), each]));
    return [type, name, [...distinct.values()], ...mark];
  });
  return { ...one, output };
}
