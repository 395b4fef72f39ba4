import type { Json } from '../../history/history.ts';
import {
  asObjectOrEmpty,
  asArrayOrEmpty,
  asStringOrEmpty,
  type JsonObject,
} from '../../history/json.ts';
import { formatValue } from '../entries.ts';

/** An etcd request, as an operation of the `etcd` model. */
export interface EtcdRequest {
  readonly f: 'range' | 'txn' | 'grant' | 'revoke';
  readonly input: Json;
  /** Whether the request has no effect that other clients can observe. */
  readonly isRead: boolean;
  /** The revision of a historical read; 0 for the current state. */
  readonly at: Json;
}

/** Values of at least this many bytes are stored as a hash. */
const HASHED_VALUE_BYTES_MIN = 20;
/** Matches the operation types within a transaction, in all file layouts. */
const TXN_OPERATION_TYPE_PATTERN = /^(?:get|(?:range|put|delete)(?:-operation)?)$/;

/**
 * Parses a request in any layout that etcd's robustness tests have used:
 *
 * - Since 2023-07, operations have `Range`, `Put` and `Delete`, and ranges `Start` and `End`.
 * - Before that, all fields were on one level, and ranges had `Key` and `WithPrefix`.
 * - Until 2023-03, transactions had `Conds` on values and `Ops`, but no else branch.
 *
 * Source: tests/robustness/model/{types,deterministic}.go, tests/linearizability/model/model.go
 *
 * @returns undefined for a request that is skipped, or an error message
 */
export function parseRequest(input: JsonObject): EtcdRequest | string | undefined {
  const { Type: type, Range: range, Txn: txn, LeaseGrant: grant, LeaseRevoke: revoke } = input;
  switch (asStringOrEmpty(type)) {
    case 'range': {
      const { Revision: at = 0 } = asObjectOrEmpty(range);
      return { f: 'range', input: parseRange(asObjectOrEmpty(range)), isRead: true, at };
    }
    case 'txn': {
      const requested = asObjectOrEmpty(txn);
      const done = asArrayOrEmpty(requested['OperationsOnSuccess'] ?? requested['Ops']);
      const otherwise = asArrayOrEmpty(requested['OperationsOnFailure']);
      const unknown = [...done, ...otherwise].find(
        (each) => !TXN_OPERATION_TYPE_PATTERN.test(operationTypeOf(each)),
      );
      if (unknown !== undefined) {
        return `a transaction has ${formatValue(unknown)}, expected operations of Type range, put or delete`;
      }
      const parts = {
        if: asArrayOrEmpty(requested['Conditions'] ?? requested['Conds']).map(parseCondition),
        do: done.map(parseTxnOperation),
        else: otherwise.map(parseTxnOperation),
      };
      const isRead = [...parts.do, ...parts.else].every((part) => 'get' in part);
      return { f: 'txn', input: parts, isRead, at: 0 };
    }
    case 'leaseGrant': {
      const { LeaseID: lease = 0 } = asObjectOrEmpty(grant);
      // A lease whose id was not returned cannot be used.
      return { f: 'grant', input: lease, isRead: lease === 0, at: 0 };
    }
    case 'leaseRevoke':
      return { f: 'revoke', input: asObjectOrEmpty(revoke)['LeaseID'] ?? 0, isRead: false, at: 0 };
    case 'defragment':
    case 'compact':
      return undefined;
    default:
      return `Input.Type is ${formatValue(type)}, expected range, txn, leaseGrant, leaseRevoke, defragment or compact`;
  }
}

function parseCondition(condition: Json): Json {
  const {
    Key: key = '',
    ExpectedRevision: mod = 0,
    ExpectedVersion: version = 0,
    ExpectedValue: expected = '',
  } = asObjectOrEmpty(condition);
  const value = parseValueOrHash(expected);
  if (value !== '') return { key, value };
  return version === 0 ? { key, mod } : { key, version };
}

function operationTypeOf(operation: Json): string {
  return asStringOrEmpty(asObjectOrEmpty(operation)['Type']);
}

function parseTxnOperation(operation: Json): JsonObject {
  const its = asObjectOrEmpty(operation);
  const type = operationTypeOf(operation);
  if (type.startsWith('range') || type === 'get') {
    return { get: parseRange(asObjectOrEmpty(its['Range'] ?? operation)) };
  }
  if (type.startsWith('delete')) {
    const { start = '', end = null } = parseRange(asObjectOrEmpty(its['Delete'] ?? operation));
    return { delete: end === null ? start : { start, end } };
  }
  const {
    Key: key = '',
    Value: value,
    LeaseID: lease = 0,
  } = asObjectOrEmpty(its['Put'] ?? operation);
  return { put: { key, value: parseValueOrHash(value), ...(lease === 0 ? {} : { lease }) } };
}

function parseRange(range: JsonObject): JsonObject {
  const { Key: key = '', Start: start = key, End: end = '', Limit: limit = 0 } = range;
  // If both are set, etcd returns only the count (tests/integration/clientv3/kv_test.go).
  const only = range['CountOnly'] === true ? 'count' : range['KeysOnly'] === true ? 'keys' : '';
  const behind = range['WithPrefix'] === true ? prefixRangeEnd(asStringOrEmpty(start)) : end;
  return { start, end: behind === '' ? null : behind, limit, ...(only === '' ? {} : { only }) };
}

/** Returns the exclusive end of a prefix range. `\0` is etcd's marker for an unbounded range. */
function prefixRangeEnd(prefix: string): string {
  if (prefix === '') return '\0';
  const last = prefix.charCodeAt(prefix.length - 1);
  return prefix.slice(0, -1) + String.fromCharCode(last + 1);
}

/** Converts a successful response to the model's output, omitting fields that the layout lacks. */
export function parseResponse(request: EtcdRequest, output: JsonObject): JsonObject {
  const { Range: range, Txn: txn } = output;
  const revision = toOptionalRevisionField(output['Revision']);
  const requested = asObjectOrEmpty(request.input);
  if (request.f === 'range' && isPresent(range)) {
    return isHistoricalRead(request, output)
      ? revision
      : { ...revision, ...parseRangeResult(asObjectOrEmpty(range), requested) };
  }
  if (request.f !== 'txn' || !isPresent(txn)) return revision;
  const { TxnResult: failed = false, Failure: failure = failed, ...its } = asObjectOrEmpty(txn);
  const parts = asArrayOrEmpty(requested[failure === true ? 'else' : 'do']);
  const results = asArrayOrEmpty(its['Results'] ?? its['OpsResult']).map((result, i) =>
    parseTxnResult(asObjectOrEmpty(parts[i]), asObjectOrEmpty(result)),
  );
  return { ...revision, failure, results };
}

/** Whether a read was for a revision other than the current one. */
export function isHistoricalRead({ at }: EtcdRequest, { Revision: revision }: JsonObject): boolean {
  return at !== 0 && at !== revision;
}

/** etcd's revisions start at 1. A 0 means none, and -1 a possibly stale revision. */
export function toOptionalRevisionField(revision: Json | undefined): JsonObject {
  return typeof revision === 'number' && revision > 0 ? { revision } : {};
}

export function isPresent(value: Json | undefined): boolean {
  return value !== undefined && value !== null;
}

function parseTxnResult({ get, delete: gone }: JsonObject, result: JsonObject): JsonObject {
  if (get !== undefined) return parseRangeResult(result, asObjectOrEmpty(get));
  const { Deleted: deleted } = result;
  return gone === undefined || deleted === undefined ? {} : { deleted };
}

function parseRangeResult(
  { KVs: kvs, Count: count, Value: value }: JsonObject,
  requested: JsonObject,
): JsonObject {
  if (kvs === undefined) {
    if (value === undefined) return {};
    // The oldest layout returns one key's value, which is empty if the key is absent.
    const [key = '', its] = [requested['start'], parseValueOrHash(value)];
    return { kvs: its === '' ? [] : [{ key, value: its }] };
  }
  const pairs = asArrayOrEmpty(kvs).map((each): Json => {
    const {
      Key: key = '',
      Value: held,
      ModRevision: mod,
      Version: version,
    } = asObjectOrEmpty(each);
    const its = parseValueOrHash(held);
    return {
      key,
      ...(requested['only'] === 'keys' && its === '' ? {} : { value: its }),
      ...(mod === undefined ? {} : { mod }),
      ...(version === undefined ? {} : { version }),
    };
  });
  return { ...(count === undefined ? {} : { count }), kvs: pairs };
}

/**
 * Hashes long values, as etcd's recorder does everywhere except in transaction writes.
 *
 * Source: toEtcdOperation and ToValueOrHash, tests/robustness/model
 */
function parseValueOrHash(value: Json | undefined): Json {
  if (typeof value === 'string') return value;
  const { Value: text = '', Hash: hash = 0 } = asObjectOrEmpty(value);
  if (hash !== 0) return { hash };
  const bytes = new TextEncoder().encode(asStringOrEmpty(text));
  return bytes.length < HASHED_VALUE_BYTES_MIN ? text : { hash: fnv1a(bytes) };
}

/** 32-bit FNV-1a. @see http://www.isthe.com/chongo/tech/comp/fnv/ */
function fnv1a(bytes: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >>> 0;
}
