import type { Json, Operation } from '../history/history.ts';
import {
  canonicalJson,
  asObjectOrEmpty,
  isArray,
  asArrayOrEmpty,
  sameJson,
  asStringOrEmpty,
  type JsonObject,
} from '../history/json.ts';
import type { Model } from './model.ts';
import { modelOf } from './own-model.ts';
import type { Call, Outcome, OwnModel } from './own-model-contract.ts';
import { formatTruncatedValue, unknownFunctionMessage } from './register.ts';
import { formatCount } from './describe.ts';
import { exampleOperation } from './example-operation.ts';

/** A key's value, modification revision, version and lease. */
type EtcdKeyEntry = readonly [value: Json, modified: number, version: number, lease: Json];

interface EtcdState {
  readonly revision: number;
  readonly keys: { readonly [key: string]: EtcdKeyEntry };
  readonly leases: readonly Json[];
}

/**
 * etcd's key-value store, as far as its robustness tests use it. Every response carries a revision,
 * which orders most operations.
 *
 * - `range` {start, end, limit, only} → {revision, count, kvs}. A null `end` selects one key, and
 *   "\0" all keys from `start`. `only` is "keys" to omit values, or "count" to omit `kvs`.
 * - `txn` {if, do, else} → {revision, failure, results}. Each condition compares a key's `mod`
 *   revision (0 if absent), `version` or `value`. The branches hold {get}, {put} and {delete}.
 * - `grant` and `revoke` a lease → {revision}. Revoking deletes the lease's keys.
 *
 * A response may omit fields, but the fields that it has must be correct.
 */
const etcdDefinition: OwnModel<EtcdState> = {
  name: 'etcd',
  about: "etcd's whole key-value store, with revisions, transactions and leases",
  functions: ['range', 'txn', 'grant', 'revoke'],
  initial: { revision: 1, keys: {}, leases: [] },
  step: (store, call) => [applyRequest(store, call)],
  isReadOnly: ({ f, input }) => f === 'range' || (f === 'txn' && !hasWrites(input)),
  describe: ({ revision, keys }) =>
    `revision ${revision} with ${formatCount(Object.keys(keys).length, 'key')}`,
};

const EXAMPLE_OPERATIONS = [
  exampleOperation(
    'range',
    { start: 'x', end: null, limit: 0 },
    { revision: 5, count: 1, kvs: [{ key: 'x', value: '3', mod: 4 }] },
    'reads one key, or the keys from "start" up to but excluding "end"',
  ),
  exampleOperation(
    'txn',
    { if: [{ key: 'x', mod: 4 }], do: [{ put: { key: 'x', value: '4' } }], else: [] },
    { revision: 6, failure: false, results: [{}] },
    '"mod": 0 tests that the key is absent; "do" and "else" list get, put and delete requests',
  ),
  exampleOperation('grant', 7, { revision: 6 }, 'creates a lease, which a put may reference'),
  exampleOperation('revoke', 7, { revision: 6 }, 'deletes the lease and its keys'),
];

export const etcd: Model = {
  ...modelOf(etcdDefinition),
  malformed: validateOperation,
  words: EXAMPLE_OPERATIONS,
};

function validateOperation({ f, input }: Operation): string | undefined {
  if (!etcdDefinition.functions.includes(f))
    return unknownFunctionMessage('etcd', etcdDefinition.functions, { f });
  const { start, do: done, else: otherwise } = asObjectOrEmpty(input);
  if (f === 'range' && typeof start !== 'string') {
    return `range has value ${formatTruncatedValue(input)}, expected {start, end, limit}`;
  }
  const isTransaction = isArray(done ?? null) && isArray(otherwise ?? null);
  return f === 'txn' && !isTransaction
    ? `txn has value ${formatTruncatedValue(input)}, expected {if, do, else}`
    : undefined;
}

function applyRequest(store: EtcdState, { f, input }: Call): Outcome<EtcdState> {
  const { revision, leases } = store;
  if (f === 'txn') return applyTransaction(store, asObjectOrEmpty(input));
  if (f === 'range') {
    const response = { revision, ...readRange(store, asObjectOrEmpty(input)) };
    return { state: store, output: createResponseMatcher(response) };
  }
  const others = leases.filter((lease) => !sameJson(lease, input));
  if (f === 'grant') {
    const state = { ...store, leases: [...others, input].toSorted(compareJson) };
    return { state, output: createResponseMatcher({ revision }) };
  }
  const remaining = Object.entries(store.keys).filter(([, entry]) => !sameJson(entry[3], input));
  const next = revision + (remaining.length === Object.keys(store.keys).length ? 0 : 1);
  const state = { revision: next, keys: Object.fromEntries(remaining), leases: others };
  return { state, output: createResponseMatcher({ revision: next }) };
}

function compareJson(a: Json, b: Json): number {
  return canonicalJson(a) < canonicalJson(b) ? -1 : 1;
}

function applyTransaction(store: EtcdState, input: JsonObject): Outcome<EtcdState> {
  const failure = !asArrayOrEmpty(input['if']).every((each) =>
    conditionHolds(store, asObjectOrEmpty(each)),
  );
  const keys: Record<string, EtcdKeyEntry> = { ...store.keys };
  let revision = store.revision;
  const results = asArrayOrEmpty(input[failure ? 'else' : 'do']).map((each): Json => {
    const { get, put, delete: gone } = asObjectOrEmpty(each);
    if (get !== undefined) return readRange({ ...store, keys }, asObjectOrEmpty(get));
    if (gone !== undefined) {
      const names = keysInRange(
        keys,
        typeof gone === 'string' ? { start: gone } : asObjectOrEmpty(gone),
      );
      for (const name of names) delete keys[name];
      if (names.length > 0) revision = store.revision + 1;
      return { deleted: names.length };
    }
    const { key: name, value = null, lease = null } = asObjectOrEmpty(put);
    // A put with an unknown lease has no effect.
    const isLeased = lease === null || store.leases.some((known) => sameJson(known, lease));
    if (typeof name !== 'string' || !isLeased) return {};
    revision = store.revision + 1;
    keys[name] = [value, revision, (keys[name]?.[2] ?? 0) + 1, lease];
    return {};
  });
  const state = revision === store.revision ? store : { ...store, revision, keys };
  return { state, output: createResponseMatcher({ revision, failure, results }) };
}

function conditionHolds({ keys }: EtcdState, { key, mod, version, value }: JsonObject): boolean {
  const [held, modified, written] = keys[asStringOrEmpty(key)] ?? [null, 0, 0];
  if (value !== undefined) return sameJson(held, value);
  return version === undefined ? modified === mod : written === version;
}

/** Returns the keys in a range, sorted. */
function keysInRange(
  keys: EtcdState['keys'],
  { start, end = null }: JsonObject,
): readonly string[] {
  const [from, to] = [asStringOrEmpty(start), asStringOrEmpty(end)];
  if (end === null) return Object.hasOwn(keys, from) ? [from] : [];
  return Object.keys(keys)
    .filter((key) => key >= from && (key < to || to === '\0'))
    .toSorted();
}

function readRange({ keys }: EtcdState, range: JsonObject): JsonObject {
  const { limit = 0, only } = range;
  const names = keysInRange(keys, range);
  const shown = limit === 0 ? names : names.slice(0, Number(limit));
  const kvs = shown.map((key): Json => {
    const [value = null, mod = 0, version = 0] = keys[key] ?? [];
    return { key, ...(only === 'keys' ? {} : { value }), mod, version };
  });
  return { count: names.length, kvs: only === 'count' ? [] : kvs };
}

/** Returns a predicate that accepts the expected response or any subset of its fields. */
function createResponseMatcher(expected: Json): (actual: Json) => boolean {
  return (actual) => matchesPartialResponse(expected, actual);
}

function matchesPartialResponse(expected: Json | undefined, actual: Json): boolean {
  if (expected === undefined) return false;
  if (isArray(actual)) {
    return (
      isArray(expected) &&
      actual.length === expected.length &&
      actual.every((each, i) => matchesPartialResponse(expected[i], each))
    );
  }
  if (actual === null || typeof actual !== 'object') return sameJson(expected, actual);
  return Object.entries(actual).every(([name, its]) =>
    matchesPartialResponse(asObjectOrEmpty(expected)[name], its),
  );
}

function hasWrites(input: Json): boolean {
  const { do: done, else: otherwise } = asObjectOrEmpty(input);
  return [...asArrayOrEmpty(done), ...asArrayOrEmpty(otherwise)].some(
    (each) => asObjectOrEmpty(each)['get'] === undefined,
  );
}
