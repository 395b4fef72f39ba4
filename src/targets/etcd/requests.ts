import { assertNever } from '../../lib/assert.ts';
import type { Call, CallResponse } from '../../raft/client/calls.ts';
import { TTL_MS_MAX } from '../../raft/kv/limits.ts';
import type { JsonObject } from '../responses.ts';
import { asObject, fromBase64, asNumber, asObjects, toBase64 } from './gateway.ts';
import { headerOf } from './members.ts';

type Command = Extract<Call, { type: 'command' }>['command'];
type TxnOperation = Extract<Command, { type: 'txn' }>['success'][number];

/** Models whose transactions read and write several keys, without conditions. */
const TRANSACTION_MODELS: readonly string[] = ['list-append', 'rw-transactions'];

/** The single atomic gateway request that implements an operation. */
export interface GatewayRequest {
  readonly path: string;
  /** The TTL of a lease that must be granted first. The grant does not affect the object. */
  readonly leaseSeconds?: number;
  /** @param lease - the id of the granted lease */
  readonly body: (lease?: string) => object;
  /** Returns undefined if nothing was applied, because the key's value is incompatible. */
  readonly parseResponse: (response: JsonObject) => CallResponse | undefined;
}

/** The models in which each operation is a single etcd request. */
export const SUPPORTED_MODELS: readonly string[] = [
  'register',
  'cas-register',
  'set',
  'counter',
  'append-list',
  'lease-lock',
  'kubernetes',
  'multi-register',
  'txn-kv',
  ...TRANSACTION_MODELS,
];

export const SUPPORTED_FUNCTIONS: readonly string[] = [
  'read',
  'write',
  'cas',
  'add',
  'incr',
  'append',
  'watch',
  'acquire',
  'renew',
  'release',
  'txn',
  'list',
  'create',
  'update',
  'delete',
  'grant',
  'revoke',
  'scan',
];

/**
 * Maps an operation to one etcd request, or to undefined if that is impossible. A register is a
 * key. A set or list is a key range with one key per element, and a counter is its key's version. A
 * read-modify-write loop would need several requests per operation.
 */
export function toGatewayRequest(
  model: string,
  call: Call,
  options: { readonly isSerializable: boolean },
): GatewayRequest | undefined {
  if (call.type === 'command')
    return commandToGatewayRequest(model, call.command, options.isSerializable);
  const { key } = call;
  const serializable = options.isSerializable ? { serializable: true } : {};
  if (model === 'set' || model === 'append-list') {
    return {
      path: '/v3/kv/range',
      body: () => ({ ...prefixRange(key), ...SORT_BY_CREATION, ...serializable }),
      parseResponse: ({ kvs }) => {
        const elements = asObjects(kvs).map(({ value }) => fromBase64(value));
        const value = model === 'set' ? elements : elements.length === 0 ? null : elements.join('');
        return { value, applied: true };
      },
    };
  }
  return {
    path: '/v3/kv/range',
    body: () => ({ key: toBase64(key), ...serializable }),
    parseResponse: ({ kvs }) => {
      const [found] = asObjects(kvs);
      if (model === 'counter') return { value: String(decodeCounter(found)), applied: true };
      return { value: decodeStoredValue(found), applied: true };
    },
  };
}

/** Returns the key range with the prefix `name/`. */
export function prefixRange(name: string): object {
  // '0' is the character after '/'.
  return { key: toBase64(`${name}/`), range_end: toBase64(`${name}0`) };
}

/** Reads up to `limit` keys from `key` on. The range ends with the keys that differ only in their number. */
export function scanRequestBody(key: string, limit: number, isSerializable: boolean): object {
  // ':' is the character after '9'.
  const end = key.replace(/\d*$/, ':');
  return { key: toBase64(key), range_end: toBase64(end), limit, serializable: isSerializable };
}

const SORT_BY_CREATION = { sort_order: 'ASCEND', sort_target: 'CREATE' };

function commandToGatewayRequest(
  model: string,
  command: Command,
  isSerializable: boolean,
): GatewayRequest | undefined {
  switch (command.type) {
    case 'put':
      return putRequest(command.key, command.value);
    case 'delete':
      return requestWithoutResult('/v3/kv/deleterange', { key: toBase64(command.key) });
    case 'cas': {
      const { key, from, to } = command;
      const change =
        to === null ? buildTxnDeleteOp(key) : { request_put: encodePutFields(key, to) };
      return conditionalTxnRequest([valueEqualsCondition(key, from)], [change]);
    }
    case 'incr':
      return model === 'counter' ? incrementRequest(command.key, command.by) : undefined;
    case 'set-add':
      // Adding the same element again is idempotent.
      return putRequest(`${command.key}/${command.element}`, command.element);
    case 'append':
      // Each element gets a unique key, and its revision determines its position.
      return putRequest(`${command.key}/${crypto.randomUUID()}`, command.value);
    case 'txn': {
      const { compares, success } = command;
      if (TRANSACTION_MODELS.includes(model))
        return multiKeyTxnRequest(model, success, isSerializable);
      const conditions = compares.map(({ key, value }) => valueEqualsCondition(key, value));
      const requests = success.map((operation) => toTxnOperation(operation, isSerializable));
      return {
        ...conditionalTxnRequest(conditions, requests),
        parseResponse: ({ succeeded, responses }) => ({
          value: asObjects(responses).map(({ response_range: range }) =>
            decodeStoredValue(asObjects(asObject(range)?.['kvs'])[0]),
          ),
          applied: succeeded === true,
        }),
      };
    }
    case 'acquire':
      return {
        ...putLockRequest(command.key, keyAbsentCondition(command.key), command.ttlMs),
        // The fencing token is the revision that created the key, which always increases.
        parseResponse: (response) =>
          response['succeeded'] === true
            ? { value: asNumber(headerOf(response)['revision']), applied: true }
            : { value: null, applied: false },
      };
    case 'renew': {
      const { key, token, ttlMs } = command;
      return putLockRequest(key, createdAtRevisionCondition(key, token), ttlMs);
    }
    case 'release':
      return conditionalTxnRequest(
        [createdAtRevisionCondition(command.key, command.token)],
        [buildTxnDeleteOp(command.key)],
      );
    // etcd cannot find and delete the first key of a range in one request, and has no sessions.
    case 'dequeue':
    case 'enqueue':
    case 'set-remove':
    case 'open-session':
    case 'keep-session':
    case 'close-session':
      return undefined;
    default:
      return assertNever(command);
  }
}

function requestWithoutResult(path: string, body: object): GatewayRequest {
  return { path, body: () => body, parseResponse: () => ({ value: null, applied: true }) };
}

function putRequest(key: string, value: string): GatewayRequest {
  return requestWithoutResult('/v3/kv/put', encodePutFields(key, value));
}

/** Proto3 omits false values, so `succeeded` is absent when the comparison fails. */
function conditionalTxnRequest(
  compare: readonly object[],
  success: readonly object[],
): GatewayRequest {
  return {
    path: '/v3/kv/txn',
    body: () => ({ compare, success }),
    parseResponse: ({ succeeded }) => ({ value: null, applied: succeeded === true }),
  };
}

function encodePutFields(key: string, value: string, lease?: string): object {
  const pair = { key: toBase64(key), value: toBase64(value) };
  return lease === undefined ? pair : { ...pair, lease };
}

function buildTxnDeleteOp(key: string): object {
  return { request_delete_range: { key: toBase64(key) } };
}

/** Compares a key's value, where null means that the key is absent. */
function valueEqualsCondition(key: string, value: string | null): object {
  if (value === null) return keyAbsentCondition(key);
  return { key: toBase64(key), target: 'VALUE', result: 'EQUAL', value: toBase64(value) };
}

function keyAbsentCondition(key: string): object {
  return { key: toBase64(key), target: 'VERSION', result: 'EQUAL', version: '0' };
}

function createdAtRevisionCondition(key: string, revision: number): object {
  const create_revision = String(revision);
  return { key: toBase64(key), target: 'CREATE', result: 'EQUAL', create_revision };
}

function toTxnOperation(operation: TxnOperation, isSerializable: boolean): object {
  const { type, key } = operation;
  if (type === 'delete') return buildTxnDeleteOp(key);
  if (type === 'put') return { request_put: encodePutFields(key, operation.value) };
  return {
    request_range: { key: toBase64(key), ...(isSerializable ? { serializable: true } : {}) },
  };
}

/**
 * Puts a lock's key, which lives as long as its lease, or forever without one. Putting it again
 * attaches the new lease and preserves the create revision.
 */
function putLockRequest(key: string, condition: object, ttlMs: number): GatewayRequest {
  const neverExpires = ttlMs >= TTL_MS_MAX;
  return {
    ...conditionalTxnRequest([], []),
    // Lease TTLs are whole seconds, and etcd may extend them.
    ...(neverExpires ? {} : { leaseSeconds: Math.ceil(ttlMs / 1000) }),
    body: (lease) => ({
      compare: [condition],
      success: [{ request_put: encodePutFields(key, 'held', lease) }],
    }),
  };
}

/**
 * Increments a counter whose steps are all equal: the value is the step and the version is the
 * number of increments. A different step is rejected and changes nothing.
 */
function incrementRequest(key: string, by: number): GatewayRequest {
  const count = [
    { request_put: encodePutFields(key, String(by)) },
    { request_range: { key: toBase64(key) } },
  ];
  const first = { compare: [keyAbsentCondition(key)], success: count };
  return {
    path: '/v3/kv/txn',
    body: () => ({
      compare: [valueEqualsCondition(key, String(by))],
      success: count,
      failure: [{ request_txn: first }],
    }),
    parseResponse({ succeeded, responses }) {
      const inner = asObject(asObjects(responses)[0]?.['response_txn']);
      const done = succeeded === true ? responses : inner?.['responses'];
      const range = asObject(asObjects(done)[1]?.['response_range']);
      const [found] = asObjects(range?.['kvs']);
      return found === undefined ? undefined : { value: decodeCounter(found), applied: true };
    },
  };
}

function decodeCounter(found: JsonObject | undefined): number {
  return found === undefined ? 0 : Number(fromBase64(found['value'])) * asNumber(found['version']);
}

function decodeStoredValue(found: JsonObject | undefined): string | null {
  return found === undefined ? null : fromBase64(found['value']);
}

/**
 * Builds one etcd transaction for all reads and writes, in order.
 *
 * etcd cannot append, and rejects two puts of a key in one transaction. So a list or register is a
 * key range, and each write puts one key. Revisions order writes across transactions, and key names
 * order them within one. A list is all values in that order; a register is the last value.
 */
function multiKeyTxnRequest(
  model: string,
  operations: readonly TxnOperation[],
  isSerializable: boolean,
): GatewayRequest {
  const success = operations.map((operation, i) => {
    const { key } = operation;
    if (!('value' in operation)) {
      return { request_range: { ...prefixRange(key), serializable: isSerializable } };
    }
    // A transaction's nth write to a register overwrites the nth write of earlier transactions.
    const earlier = operations.slice(0, i).filter((item) => item.key === key && 'value' in item);
    const unique = operation.type === 'append' ? `-${operation.value}` : '';
    const name = `${key}/${String(earlier.length).padStart(3, '0')}${unique}`;
    return { request_put: encodePutFields(name, operation.value) };
  });
  return {
    path: '/v3/kv/txn',
    body: () => ({ success }),
    parseResponse: ({ responses }) => ({
      value: asObjects(responses).map((response) => {
        const values = valuesInRevisionOrder(response);
        return model === 'list-append' ? values.join('') : (values.at(-1) ?? null);
      }),
      applied: true,
    }),
  };
}

/** etcd returns keys sorted by name, and this stable sort keeps that order within a revision. */
function valuesInRevisionOrder({ response_range: range }: JsonObject): readonly string[] {
  return asObjects(asObject(range)?.['kvs'])
    .toSorted((a, b) => asNumber(a['mod_revision']) - asNumber(b['mod_revision']))
    .map(({ value }) => fromBase64(value));
}
