import type { Json, Operation } from '../history/history.ts';
import {
  canonicalJson,
  fieldsOf,
  isArray,
  listOf,
  sameJson,
  textOf,
  type Fields,
} from '../history/json.ts';
import type { Model } from './model.ts';
import { modelOf, type Call, type Outcome, type OwnModel } from './own-model.ts';
import { show, unknownFunctionMessage } from './register.ts';
import { exampleOperation } from './example-operation.ts';

/** A key's value, modification revision, version and lease. */
type EtcdKeyEntry = readonly [value: Json, modified: number, version: number, lease: Json];

interface EtcdStoreState {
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
const etcdDefinition: OwnModel<EtcdStoreState> = {
  name: 'etcd',
  about: "etcd's whole key-value store, with revisions, transactions and leases",
  functions: ['range', 'txn', 'grant', 'revoke'],
  initial: { revision: 1, keys: {}, leases: [] },
  step: (store, call) => [applyRequest(store, call)],
  isReadOnly: ({ f, input }) => f === 'range' || (f === 'txn' && !hasWrites(input)),
  describe: ({ revision, keys }) =>
    `revision ${revision} with ${Object.keys(keys).length} ${Object.keys(keys).length === 1 ? 'key' : 'keys'}`,
};

const EXAMPLE_OPERATIONS = [
  exampleOperation(
    'range',
    { start: 'x', end: null, limit: 0 },
    { revision: 5, count: 1, kvs: [{ key: 'x', value: '3', mod: 4 }] },
    'one key, or the keys from start up to but excluding end',
  ),
  exampleOperation(
    'txn',
    { if: [{ key: 'x', mod: 4 }], do: [{ put: { key: 'x', value: '4' } }], else: [] },
    { revision: 6, failure: false, results: [{}] },
    'mod 0: the key is absent; do and else hold {get}, {put} and {delete}',
  ),
  exampleOperation('grant', 7, { revision: 6 }, 'creates a lease, which {put} may reference'),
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
  const { start, do: done, else: otherwise } = fieldsOf(input);
  if (f === 'range' && typeof start !== 'string') {
    return `range has value ${show(input)}, expected {start, end, limit}`;
  }
  const isTransaction = isArray(done ?? null) && isArray(otherwise ?? null);
  return f === 'txn' && !isTransaction
    ? `txn has value ${show(input)}, expected {if, do, else}`
    : undefined;
}

function applyRequest(store: EtcdStoreState, { f, input }: Call): Outcome<EtcdStoreState> {
  const { revision, leases } = store;
  switch (f) {
    case 'range':
      return {
        state: store,
        output: matchesResponse({ revision, ...readRange(store, fieldsOf(input)) }),
      };
    case 'txn':
      return applyTransaction(store, fieldsOf(input));
    case 'grant': {
      const others = leases.filter((lease) => !sameJson(lease, input));
      return {
        state: { ...store, leases: [...others, input].toSorted(compareJson) },
        output: matchesResponse({ revision }),
      };
    }
    default: {
      const remaining = Object.entries(store.keys).filter(
        ([, [, , , lease]]) => !sameJson(lease, input),
      );
      const isSame = remaining.length === Object.keys(store.keys).length;
      const state: EtcdStoreState = {
        revision: revision + (isSame ? 0 : 1),
        keys: Object.fromEntries(remaining),
        leases: leases.filter((lease) => !sameJson(lease, input)),
      };
      return { state, output: matchesResponse({ revision: state.revision }) };
    }
  }
}

function compareJson(a: Json, b: Json): number {
  return canonicalJson(a) < canonicalJson(b) ? -1 : 1;
}

function applyTransaction(store: EtcdStoreState, input: Fields): Outcome<EtcdStoreState> {
  const failure = !listOf(input['if']).every((each) => conditionHolds(store, fieldsOf(each)));
  const keys: Record<string, EtcdKeyEntry> = { ...store.keys };
  let revision = store.revision;
  const results = listOf(input[failure ? 'else' : 'do']).map((each): Json => {
    const { get, put, delete: gone } = fieldsOf(each);
    if (get !== undefined) return readRange({ ...store, keys }, fieldsOf(get));
    if (gone !== undefined) {
      const names = keysInRange(keys, typeof gone === 'string' ? { start: gone } : fieldsOf(gone));
      for (const name of names) delete keys[name];
      if (names.length > 0) revision = store.revision + 1;
      return { deleted: names.length };
    }
    const { key: name, value = null, lease = null } = fieldsOf(put);
    // A put with an unknown lease has no effect.
    const isLeased = lease === null || store.leases.some((known) => sameJson(known, lease));
    if (typeof name !== 'string' || !isLeased) return {};
    revision = store.revision + 1;
    keys[name] = [value, revision, (keys[name]?.[2] ?? 0) + 1, lease];
    return {};
  });
  const state = revision === store.revision ? store : { ...store, revision, keys };
  return { state, output: matchesResponse({ revision, failure, results }) };
}

function conditionHolds({ keys }: EtcdStoreState, { key, mod, version, value }: Fields): boolean {
  const [held, modified, written] = keys[textOf(key)] ?? [null, 0, 0];
  if (value !== undefined) return sameJson(held, value);
  return version === undefined ? modified === mod : written === version;
}

/** Returns the keys in a range, sorted. */
function keysInRange(
  keys: EtcdStoreState['keys'],
  { start, end = null }: Fields,
): readonly string[] {
  const [from, to] = [textOf(start), textOf(end)];
  if (end === null) return Object.hasOwn(keys, from) ? [from] : [];
  return Object.keys(keys)
    .filter((key) => key >= from && (key < to || to === '\0'))
    .toSorted();
}

function readRange({ keys }: EtcdStoreState, range: Fields): Fields {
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
function matchesResponse(expected: Json): (actual: Json) => boolean {
  return (actual) => isSubsetOf(expected, actual);
}

function isSubsetOf(expected: Json | undefined, actual: Json): boolean {
  if (expected === undefined) return false;
  if (isArray(actual)) {
    return (
      isArray(expected) &&
      actual.length === expected.length &&
      actual.every((each, i) => isSubsetOf(expected[i], each))
    );
  }
  if (actual === null || typeof actual !== 'object') return sameJson(expected, actual);
  return Object.entries(actual).every(([name, its]) => isSubsetOf(fieldsOf(expected)[name], its));
}

function hasWrites(input: Json): boolean {
  const { do: done, else: otherwise } = fieldsOf(input);
  return [...listOf(done), ...listOf(otherwise)].some(
    (each) => fieldsOf(each)['get'] === undefined,
  );
}
