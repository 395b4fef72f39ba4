import { isDeepStrictEqual } from 'node:util';
import type { Json, Operation } from '../history/history.ts';
import {
  asObjectOrEmpty,
  asArrayOrEmpty,
  asStringOrEmpty,
  type JsonObject,
} from '../history/json.ts';
import type {
  CallResponse,
  SimulatedCall,
  ReferenceObject,
  CallGeneratorContext,
} from './object-simulation.ts';

/** The value that a key was set to at a revision, or null for a deletion. */
type KeyChangeRecord = readonly [revision: number, key: string, value: Json, lease: Json];

/** A reference implementation of etcd that answers requests from a change log. */
interface EtcdLog {
  readonly changes: readonly KeyChangeRecord[];
  readonly leases: readonly Json[];
}

/** Executes a request. Returns the response and the updated log. */
function callEtcd(
  log: EtcdLog,
  f: string,
  input: Json,
): { readonly log: EtcdLog; readonly answer: Json } {
  const before = log.changes.at(-1)?.[0] ?? 1;
  if (f === 'range')
    return { log, answer: { revision: before, ...readRange(log, asObjectOrEmpty(input)) } };
  if (f === 'grant') {
    const leases = [...log.leases.filter((lease) => lease !== input), input];
    return { log: { ...log, leases }, answer: { revision: before } };
  }
  let after = log;
  const change = (key: string, value: Json, lease: Json): void => {
    after = { ...after, changes: [...after.changes, [before + 1, key, value, lease]] };
  };
  if (f === 'revoke') {
    for (const key of liveKeys(log))
      if (lastChange(log, key)?.[3] === input) change(key, null, null);
    after = { ...after, leases: log.leases.filter((lease) => lease !== input) };
    return { log: after, answer: { revision: after.changes.at(-1)?.[0] ?? 1 } };
  }
  const { if: conditions, do: done, else: otherwise } = asObjectOrEmpty(input);
  const failure = asArrayOrEmpty(conditions).some((each) => {
    const { key, mod, version } = asObjectOrEmpty(each);
    const { mod: currentMod, version: currentVersion } = keyValueRecord(log, asStringOrEmpty(key));
    return version === undefined ? currentMod !== mod : currentVersion !== version;
  });
  const results = asArrayOrEmpty(failure ? otherwise : done).map((each): Json => {
    const { get, put, delete: key } = asObjectOrEmpty(each);
    if (get !== undefined) return readRange(after, asObjectOrEmpty(get));
    if (typeof key === 'string') {
      const isThere = (lastChange(after, key)?.[2] ?? null) !== null;
      if (isThere) change(key, null, null);
      return { deleted: isThere ? 1 : 0 };
    }
    const { key: name, value = null, lease = null } = asObjectOrEmpty(put);
    if (lease === null || log.leases.includes(lease)) change(asStringOrEmpty(name), value, lease);
    return {};
  });
  const revision = after.changes.at(-1)?.[0] ?? 1;
  return { log: after, answer: { revision, failure, results } };
}

function lastChange({ changes }: EtcdLog, key: string): KeyChangeRecord | undefined {
  return changes.findLast(([, entry]) => entry === key);
}

function liveKeys(log: EtcdLog): readonly string[] {
  const all = [...new Set(log.changes.map(([, key]) => key))].toSorted();
  return all.filter((key) => (lastChange(log, key)?.[2] ?? null) !== null);
}

function keyValueRecord(log: EtcdLog, key: string): JsonObject {
  const entry = log.changes.filter(([, name]) => name === key);
  const sinceMade = entry.length - 1 - entry.findLastIndex(([, , value]) => value === null);
  const [mod, , value] = entry.at(-1) ?? [0, key, null];
  return { key, value, mod: value === null ? 0 : mod, version: sinceMade };
}

function readRange(log: EtcdLog, { start, end = null, limit = 0 }: JsonObject): JsonObject {
  const isIn = (key: string): boolean =>
    end === null ? key === start : key >= asStringOrEmpty(start) && key < asStringOrEmpty(end);
  const keys = liveKeys(log).filter(isIn);
  const shown = limit === 0 ? keys : keys.slice(0, Number(limit));
  return { count: keys.length, kvs: shown.map((key) => keyValueRecord(log, key)) };
}

export function createReferenceEtcd(): ReferenceObject {
  let log: EtcdLog = { changes: [], leases: [] };
  return {
    call(f, value): CallResponse {
      const called = callEtcd(log, f, value);
      ({ log } = called);
      return { type: 'ok', value: called.answer };
    },
  };
}

export function generateEtcdCall(context: CallGeneratorContext): SimulatedCall {
  const { random, below, value, readRate } = context;
  const key = (): string => `k${below(3)}`;
  const read = (): Json => ({ start: key(), end: random() < 0.4 ? 'k9' : null, limit: below(3) });
  const part = (): Json => {
    const drawn = random();
    if (drawn < 0.3) return { get: read() };
    if (drawn < 0.5) return { delete: key() };
    return { put: { key: key(), value: value(), ...(random() < 0.2 ? { lease: below(2) } : {}) } };
  };
  if (random() < readRate / 2) return { f: 'range', value: read() };
  if (random() < 0.15) return { f: random() < 0.6 ? 'grant' : 'revoke', value: below(2) };
  const condition = (): Json =>
    random() < 0.7 ? { key: key(), mod: below(6) } : { key: key(), version: below(3) };
  const few = (most: number, make: () => Json): readonly Json[] =>
    Array.from({ length: below(most + 1) }, make);
  return {
    f: 'txn',
    value: { if: few(1, condition), do: [part(), ...few(1, part)], else: few(1, part) },
  };
}

/** Applies an operation for brute force. The result of a crashed request is not checked. */
export function applyEtcdOperation(state: Json, operation: Operation): readonly Json[] {
  const { log, answer } = callEtcd(state as unknown as EtcdLog, operation.f, operation.input);
  // The order of a response's fields is irrelevant.
  const isSame = isDeepStrictEqual(answer, operation.output);
  return operation.outcome === 'info' || isSame ? [log as unknown as Json] : [];
}

/** Returns a slightly wrong response. */
export function perturbEtcdResponse(answer: Json, random: () => number): Json {
  const { revision, ...rest } = asObjectOrEmpty(answer);
  const [first, ...others] = asArrayOrEmpty(rest['kvs']);
  if (first !== undefined && random() < 0.5) {
    const kvs = [{ ...asObjectOrEmpty(first), value: 99 }, ...others];
    return { revision: revision ?? 1, ...rest, kvs };
  }
  return { revision: Math.max(1, Number(revision) + (random() < 0.5 ? -1 : 1)), ...rest };
}
