import type { Json, Model, Operation } from '../../../checker/index.ts';
import { canonicalJson } from '../../../checker/internal.ts';
import { selectConclusiveFinalReads } from './convergence.ts';
import { findWriteLostInRace, findWritesMissedByAll } from './missed-writes.ts';
import { isRead } from './relaxation.ts';
import { PrefixMaximumIndex } from './running-maximum.ts';
import type { KeyViolationCollector } from './violation.ts';

interface WriteWithObservers {
  readonly operation: Operation;
  readonly value: string;
  /** The operations that observed this write. Empty if another write has the same value. */
  readonly observers: readonly Operation[];
  /** The position by which the write had certainly taken effect; Infinity if it may never have. */
  readonly appliedBy: number;
  /** The observers that completed first and last. */
  readonly firstObserver: Operation | undefined;
  readonly lastObserver: Operation | undefined;
}

/** An operation that observed a value. Any write invoked after `appliedBy` replaced the value. */
interface ValueObservation {
  readonly operation: Operation;
  readonly appliedBy: number;
  /** The write of the value; undefined for the initial value. */
  readonly source: WriteWithObservers | undefined;
}

/** Whether every operation replaces or observes the complete value. An append does not. */
export function isRegisterHistory(operations: readonly Operation[], model: Model): boolean {
  return operations.every((each) => model.overwrite?.(each) !== undefined);
}

/** Replaces each mutation by an unconditional write of the same value, or drops it if it wrote none. */
export function toUnconditionalWrites(
  operations: readonly Operation[],
  model: Model,
): readonly Operation[] {
  return operations.flatMap((operation) => {
    if (isRead(operation)) return [operation];
    const value = model.overwrite?.(operation)?.produces;
    if (value === null) return [operation];
    const write = value === undefined ? undefined : model.assign?.(value);
    return write === undefined ? [] : [{ ...operation, ...write }];
  });
}

/** Finds register operations that missed a write, and classifies each missed write. */
export function findRegisterViolations(
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
): readonly Operation[] {
  const { writes, observations } = matchWritesToReads(operations, evidence.model);
  const byInvocation = ({ operation }: WriteWithObservers): number => operation.invoke;
  const acknowledged = new PrefixMaximumIndex(writes, (w) => w.operation.return, byInvocation);
  const visible = new PrefixMaximumIndex(writes, (w) => w.appliedBy, byInvocation);
  const firstOverwrite = new PrefixMaximumIndex(
    writes,
    (w) => -byInvocation(w),
    (w) => -w.operation.return,
  );
  const finalReads = selectConclusiveFinalReads(operations, evidence);
  const gone = new Set(findWritesMissedByAll(finalReads, operations, evidence.model));
  const lost = findLostWrites(writes, observations, gone, evidence);
  const writeOf = new Map(writes.map((write) => [write.operation, write]));
  const successors = new Map(
    writes.map((write) => [write, write.observers.flatMap((each) => writeOf.get(each) ?? [])]),
  );
  const dirtyReads = new Set<Operation>();
  for (const { operation, appliedBy, source } of observations) {
    // A compare-and-set follows the write of the value that it found, even if the two overlap.
    const swaps = source && isRead(operation) ? successors.get(source) : undefined;
    const missed =
      [acknowledged, visible]
        .map((candidates) => candidates.highestBefore(operation.invoke))
        .find((write) => write !== undefined && write.operation.invoke > appliedBy) ??
      swaps?.find((swap) => swap.appliedBy < operation.invoke);
    if (missed === undefined || lost.has(missed)) continue;
    // A replica may have shown the write first. The search decides whether an update could miss it.
    const isPending =
      missed.operation.outcome === 'ok' && missed.operation.return > operation.invoke;
    if (evidence.hasWeakReads && isPending && !isRead(operation)) continue;
    const predicate = (): string => `missed ${evidence.describeOperation(missed.operation)}`;
    if (isWriteRolledBack(missed, operation, gone, evidence)) {
      for (const read of missed.observers.filter((each) => !dirtyReads.has(each))) {
        dirtyReads.add(read);
        const what = `observed an unacknowledged write that ${evidence.describeOperation(operation)} missed`;
        evidence.addViolation('dirty-read', read, () => what, {
          others: [missed.operation, operation],
        });
      }
      continue;
    }
    // The first write that replaced the value shows for how long the value had been stale.
    const first = firstOverwrite.highestBefore(-appliedBy);
    const shown = first !== undefined && first.operation.return < operation.invoke ? first : missed;
    const isSeenLater =
      lastSeenOf(missed) > operation.return &&
      !(source === undefined && mayFollowRemoval(operation, missed));
    const kind = !isRead(operation) ? 'lost-update' : isSeenLater ? 'stale-read' : 'stale-or-lost';
    evidence.addViolation(kind, operation, predicate, {
      missed: shown.operation,
      newestMissed: missed.operation,
      seenBy: shown.lastObserver,
      observers: shown.observers,
      source: source?.operation,
      isSurvivalUnknown: kind === 'stale-or-lost' && lastSeenOf(shown) < operation.return,
      others: [...proveApplied(source, shown.operation), ...proveApplied(shown, operation)],
    });
  }
  if (gone.size === 0) reportFinalRace(finalReads, operations, evidence);
  return operations.filter((each) => !(dirtyReads.has(each) && isRead(each)));
}

/** Stale reads could explain the result of a race, unless the final reads keep returning it. */
function reportFinalRace(
  finalReads: readonly Operation[],
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
): void {
  const reads = finalReads.filter(({ outcome }) => outcome === 'ok');
  const last = reads.at(-1);
  if (last === undefined || !evidence.hasWeakReads || evidence.hasViolation('lost-update')) return;
  const { model } = evidence;
  const mutations = operations.filter((each) => !isRead(each));
  const distinct = new Map(reads.map((read) => [model.effectKey(read), read]));
  const lost = Array.from(distinct.values(), (read) => findWriteLostInRace(read, mutations, model));
  const missed = lost.at(-1);
  if (missed === undefined || lost.includes(undefined)) return;
  const predicate = (): string =>
    `is a final read of a compare-and-set that missed ${evidence.describeOperation(missed)}`;
  evidence.addViolation('lost-update', last, predicate, { others: [missed] });
}

function lastSeenOf({ lastObserver }: WriteWithObservers): number {
  return lastObserver?.return ?? -1;
}

function serverOf({ servedBy, node }: Operation): string | undefined {
  return servedBy ?? node;
}

/** Whether one server may have served all observers of a write, then dropped the key, and then served `read`. */
function mayFollowRemoval(read: Operation, { observers }: WriteWithObservers): boolean {
  const server = serverOf(read);
  return (
    server !== undefined &&
    observers.every((one) => one.invoke < read.return && serverOf(one) === server)
  );
}

/** Returns the operations that prove that a write had taken effect before `later` began. */
function proveApplied(
  write: WriteWithObservers | undefined,
  later: Operation,
): readonly (Operation | undefined)[] {
  if (write === undefined) return [];
  return [write.operation, write.operation.return < later.invoke ? undefined : write.firstObserver];
}

/**
 * Whether a write without an acknowledgment was read and then undone before `observer`.
 *
 * @param gone - the writes that the final reads conclusively miss
 */
function isWriteRolledBack(
  write: WriteWithObservers,
  observer: Operation,
  gone: ReadonlySet<Operation>,
  evidence: KeyViolationCollector,
): boolean {
  if (write.operation.outcome === 'ok' || lastSeenOf(write) > observer.return) return false;
  if (!isRead(observer) || gone.has(write.operation)) return true;
  // The write may have been committed, and only the node that missed it may lag.
  return !evidence.hasWeakReads && write.observers.some((o) => serverOf(o) === serverOf(observer));
}

/** Counts the acknowledged writes that the final reads conclusively miss, which are in `gone`. */
function findLostWrites(
  writes: readonly WriteWithObservers[],
  observations: readonly ValueObservation[],
  gone: ReadonlySet<Operation>,
  evidence: KeyViolationCollector,
): ReadonlySet<WriteWithObservers> {
  const observers = observations.map(({ operation }) => operation);
  const reads = new Set(selectConclusiveFinalReads(observers, evidence));
  const newest = observations
    .filter(({ operation }) => reads.has(operation))
    .toSorted((a, b) => Number(a.appliedBy > b.appliedBy) - Number(a.appliedBy < b.appliedBy))
    .at(-1);
  if (newest === undefined) return new Set();
  const lost = writes.filter(({ operation }) => gone.has(operation) && operation.outcome === 'ok');
  const [first] = lost;
  if (first !== undefined) {
    const predicate = (): string =>
      `is a final read and misses ${evidence.describeOperation(first.operation)}`;
    const seenBy = findLastCompleted(lost.flatMap(({ lastObserver }) => lastObserver ?? []));
    const presentUntil = lost.reduce(
      (max, w) => Math.max(max, w.operation.return),
      seenBy?.return ?? -1,
    );
    evidence.addViolation('lost-write', newest.operation, predicate, {
      lost: lost.map(({ operation }) => operation),
      seenBy,
      firstMiss: observers.find(({ invoke }) => invoke > presentUntil),
      others: [newest.source?.operation],
    });
  }
  return new Set(lost);
}

function findLastCompleted(operations: readonly Operation[]): Operation | undefined {
  return operations.reduce(
    (last, each) => (last && last.return > each.return ? last : each),
    operations[0],
  );
}

function matchWritesToReads(
  operations: readonly Operation[],
  model: Model,
): {
  readonly writes: readonly WriteWithObservers[];
  readonly observations: readonly ValueObservation[];
} {
  const group = (valueOf: (operation: Operation) => Json | undefined): Map<string, Operation[]> =>
    Map.groupBy(
      operations.filter((each) => valueOf(each) !== undefined),
      (each) => canonicalJson(valueOf(each) ?? null),
    );
  const writersOf = group((each) => model.overwrite?.(each)?.produces);
  const observersOf = group((each) =>
    each.outcome === 'ok' ? model.overwrite?.(each)?.requires : undefined,
  );
  const initial = canonicalJson(model.initial);
  const writes = [...writersOf].flatMap(([value, writers]) => {
    const isUnique = writers.length === 1 && value !== initial;
    const observers = isUnique ? (observersOf.get(value) ?? []) : [];
    const firstObserver = observers.reduce(
      (first, each) => (first && first.return < each.return ? first : each),
      observers[0],
    );
    const lastObserver = findLastCompleted(observers);
    return writers.map((operation): WriteWithObservers => {
      const appliedBy = Math.min(operation.return, firstObserver?.return ?? Infinity);
      return { operation, value, observers, appliedBy, firstObserver, lastObserver };
    });
  });
  const writesOf = Map.groupBy(writes, ({ value }) => value);
  const observations = [...observersOf].flatMap(([value, observers]) => {
    // Of several writes of the value, assume the one that makes the observation least stale.
    const sources = new PrefixMaximumIndex(
      writesOf.get(value) ?? [],
      (write) => write.operation.invoke,
      (write) => write.appliedBy,
    );
    return observers.map((operation): ValueObservation => {
      const source = sources.highestBefore(operation.return);
      const appliedBy = source?.appliedBy ?? -1;
      return { operation, appliedBy, source };
    });
  });
  return { writes, observations: observations.toSorted((a, b) => a.operation.id - b.operation.id) };
}
