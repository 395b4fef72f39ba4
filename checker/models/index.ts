import type { Operation } from '../history/history.ts';
import { bank, overdraftBank } from './bank.ts';
import { counter, growCounter } from './counter.ts';
import { echo } from './echo.ts';
import { etcd } from './etcd.ts';
import { kubernetes } from './kubernetes/index.ts';
import { kv } from './kv.ts';
import { laggingRegister } from './lagging-register.ts';
import { leaseLock } from './lease-lock.ts';
import { appendList } from './list.ts';
import { fencedLock, mutex, reentrantMutex } from './locks.ts';
import type { Model } from './model.ts';
import { multiRegister } from './multi-register.ts';
import { queue, stack, unorderedQueue } from './queue.ts';
import { casRegister, register } from './register.ts';
import { set } from './set.ts';
import { txnKv } from './txn-kv.ts';
import { uniqueIds } from './unique-ids.ts';

/** The built-in models, by name. Among models with the same functions, the most common is first. */
export const MODELS: ReadonlyMap<string, Model> = new Map(
  [
    register,
    casRegister,
    kv,
    set,
    growCounter,
    counter,
    queue,
    unorderedQueue,
    stack,
    mutex,
    reentrantMutex,
    fencedLock,
    leaseLock,
    appendList,
    multiRegister,
    txnKv,
    laggingRegister,
    etcd,
    uniqueIds,
    bank,
    overdraftBank,
    kubernetes,
    echo,
  ].map((model) => [model.name, model]),
);

/**
 * Guesses the built-in model for a history of unknown origin. Function names cannot distinguish
 * sets from counters, or the kinds of locks, so the operations are used to rule out models. Ties go
 * to the FIFO queue and the ownerless lock, unless every acquire returns a token.
 *
 * @param functions - every `f` in the history
 * @param operations - some or all operations of the history
 * @param isPossible - lets the caller exclude models
 * @returns the first model that supports all functions, if any
 */
export function inferModel(
  functions: Iterable<string>,
  operations: Iterable<Operation> = [],
  isPossible: (model: Model) => boolean = () => true,
): Model | undefined {
  const wanted = [...functions];
  if (wanted.length === 0) return undefined;
  const known = [...MODELS.values()].filter(
    (model) => wanted.every((f) => model.functions.includes(f)) && isPossible(model),
  );
  // Without reads and writes, deletes suggest a key-value store rather than a register.
  const prefersKv = wanted.includes('delete') && known.includes(kv);
  let able = prefersKv ? known.filter((model) => model !== casRegister) : known;
  let hasTokens = false;
  for (const operation of operations) {
    const rest = able.filter((model) => model.malformed(operation) === undefined);
    // No model accepts the operation, so the first candidate will report it as malformed.
    if (rest.length === 0) return able[0];
    able = rest;
    hasTokens ||= operation.f === 'acquire' && operation.outcome === 'ok';
    if (able.length === 1) break;
  }
  return hasTokens && able.includes(fencedLock) ? fencedLock : able[0];
}
