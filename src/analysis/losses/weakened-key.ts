import { type Model, MODELS, type Operation } from '../../../checker/index.ts';
import { canonicalJson } from '../../../checker/internal.ts';
import { getQueueElementJson } from '../anomalies/queue-losses.ts';
import {
  COLLECTION_EXTRACTOR,
  type ReadWriteValueExtractor,
  REGISTER_EXTRACTOR,
  TRANSACTION_EXTRACTOR,
} from '../anomalies/provenance.ts';
import { isRead } from '../anomalies/relaxation.ts';
import { weakenFailedDequeues } from './failed-dequeues.ts';
import { findReadsBehindDurableWrites, weakenExceptSurvivors } from './survivors.ts';
import {
  type AllowedFlaws,
  cutHistory,
  findWindow,
  hasFlawedWrites,
  type Weakening,
  weakenOutcomes,
} from './weakening.ts';

export interface WeakenedKey {
  /** The operations before the cut, with their recorded outcomes. */
  readonly recorded: readonly Operation[];
  readonly operations: readonly Operation[];
  /** The failed operations that may have taken effect. They return when their process continues. */
  readonly failed: readonly Operation[];
  /** The time before which a weakened operation takes effect, if it ever does, by its id. */
  readonly deadlinesNs: ReadonlyMap<number, number>;
}

const VALUES_BY_MODEL: ReadonlyMap<string, ReadWriteValueExtractor> = new Map([
  ['register', REGISTER_EXTRACTOR],
  ['cas-register', REGISTER_EXTRACTOR],
  ['kv', REGISTER_EXTRACTOR],
  ['txn-kv', TRANSACTION_EXTRACTOR],
  ['set', COLLECTION_EXTRACTOR],
  ['append-list', COLLECTION_EXTRACTOR],
  ['queue', COLLECTION_EXTRACTOR],
]);

const ISSUING_FUNCTIONS: ReadonlyMap<string, string> = new Map([
  ['unique-ids', 'generate'],
  ['lease-lock', 'acquire'],
]);

export function findValueExtractor(model: Model): ReadWriteValueExtractor | undefined {
  return MODELS.get(model.name) === model ? VALUES_BY_MODEL.get(model.name) : undefined;
}

export function weakenKey(
  all: readonly Operation[],
  allFailed: readonly Operation[],
  model: Model,
  weakening: Weakening,
): WeakenedKey {
  const recorded = cutHistory(all, weakening);
  // With an unknown result, an operation such as an empty dequeue could gain an effect.
  const relevant = recorded.filter((one) => !findWindow(one, weakening) || !model.isReadOnly(one));
  const isBuiltIn = MODELS.get(model.name) === model;
  const values = findValueExtractor(model);
  const deadlinesNs = new Map<number, number>();
  let firstNs = Infinity;
  for (const one of relevant) {
    const window = findWindow(one, weakening);
    if (window === undefined) continue;
    deadlinesNs.set(one.id, Math.max(window.endNs, one.returnTime));
    firstNs = Math.min(firstNs, one.invokeTime);
  }
  const mayLag = (one: Operation): boolean =>
    isBuiltIn && isRead(one) && firstNs < one.invokeTime && one.invokeTime < weakening.lagEndNs;
  const reissued = isBuiltIn ? findReissuedValues(relevant, model, weakening) : undefined;
  const operations = values
    ? weakenExceptSurvivors(relevant, weakening, values, isRead)
    : weakenOutcomes(relevant, weakening)
        .filter((one) => !mayLag(one))
        .map((one) => reissued?.get(one.id) ?? one);
  for (const { id, outcome } of operations) if (outcome === 'ok') deadlinesNs.delete(id);
  const failed = allFailed.filter(({ invokeTime }) => invokeTime < weakening.cutNs);
  const key = { recorded, operations, failed, deadlinesNs };
  return model.structure === 'queue' ? addFailedDequeues(removeSpareDequeues(key), weakening) : key;
}

/**
 * Restores the reads in the windows that miss a write from outside them. They stay omitted if writes
 * may be flawed, because one that is repeated or applied despite a failure, and then lost, explains them.
 */
export function addReadsBehindDurableWrites(
  key: WeakenedKey,
  model: Model,
  weakening: Weakening,
  allowed: AllowedFlaws,
): WeakenedKey {
  if (findValueExtractor(model) !== REGISTER_EXTRACTOR || hasFlawedWrites(allowed)) return key;
  const reads = findReadsBehindDurableWrites(key.recorded, weakening);
  const operations = [...key.operations, ...reads].toSorted((a, b) => a.invoke - b.invoke);
  return { ...key, operations };
}

/**
 * Returns the operations that got the id or the token of an earlier one outside the windows. Whether or
 * not they are lost, they show that the earlier one was, so they keep their results.
 */
function findReissuedValues(
  operations: readonly Operation[],
  { name }: Model,
  weakening: Weakening,
): ReadonlyMap<number, Operation> {
  const f = ISSUING_FUNCTIONS.get(name);
  const durable = new Map<string, Operation>();
  const reissued = new Map<number, Operation>();
  for (const one of operations) {
    if (one.f !== f || one.outcome !== 'ok' || !one.applied) continue;
    const value = canonicalJson(one.output);
    if (!findWindow(one, weakening)) durable.set(value, one);
    else if ((durable.get(value)?.return ?? Infinity) < one.invoke) reissued.set(one.id, one);
  }
  return reissued;
}

/** The classification has already removed the elements of failed enqueues. */
function addFailedDequeues(key: WeakenedKey, { lagEndNs }: Weakening): WeakenedKey {
  const dequeues = weakenFailedDequeues(key.operations, key.failed, lagEndNs);
  const operations = [...key.operations, ...dequeues].toSorted((a, b) => a.invoke - b.invoke);
  return { ...key, operations, failed: [] };
}

/**
 * A weakened dequeue must not take an element that is lost later. The search for deadlines is too slow
 * for queues, so only the dequeues of elements that would otherwise block the queue remain.
 */
function removeSpareDequeues(key: WeakenedKey): WeakenedKey {
  const { recorded, operations, deadlinesNs } = key;
  const listElements = (f: string, some: readonly Operation[]): readonly string[] =>
    some.filter((one) => one.f === f && one.outcome === 'ok').map(getQueueElementJson);
  const enqueued = listElements('enqueue', recorded);
  if (new Set(enqueued).size < enqueued.length) return key;
  const waiting = new Set(listElements('enqueue', operations)).difference(
    new Set(listElements('dequeue', operations)),
  );
  const spare = new Set(deadlinesNs.keys());
  for (const one of recorded)
    if (spare.has(one.id) && waiting.delete(getQueueElementJson(one))) spare.delete(one.id);
  return {
    ...key,
    operations: operations.filter(({ id }) => !spare.has(id)),
    deadlinesNs: new Map(),
  };
}
