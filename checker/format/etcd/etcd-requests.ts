import type { Json } from '../../history/history.ts';
import { fieldsOf, listOf, textOf, type Fields } from '../../history/json.ts';
import { shown } from '../entries.ts';

/** What a client asked of etcd, in the words of the model `etcd`. */
export interface EtcdRequest {
  readonly f: 'range' | 'txn' | 'grant' | 'revoke';
  readonly input: Json;
  /** Nothing that others could see is changed by it. */
  readonly isRead: boolean;
  /** Of a read of the past: its revision; 0 for the newest state. */
  readonly at: Json;
}

/** Values of so many bytes are kept as their hash. */
const HASHED_BYTES = 20;
/** What a transaction may do, as each layout names it. */
const PART = /^(?:get|(?:range|put|delete)(?:-operation)?)$/;

/**
 * Reads requests of every layout that etcd's robustness tests have had:
 *
 * - since 2023-07 each operation has `Range`, `Put` and `Delete`, and ranges have `Start` and `End`
 * - before, the fields of all kinds stood side by side, and ranges had `Key` and `WithPrefix`
 * - until 2023-03 transactions had `Conds` about values, `Ops`, and nothing to do otherwise
 *
 * Source: tests/robustness/model/types.go and deterministic.go, tests/linearizability/model/model.go
 *
 * @returns undefined for one that is not judged; a text for one that is none
 */
export function requestOf(input: Fields): EtcdRequest | string | undefined {
  const { Type: type, Range: range, Txn: txn, LeaseGrant: grant, LeaseRevoke: revoke } = input;
  switch (textOf(type)) {
    case 'range': {
      const { Revision: at = 0 } = fieldsOf(range);
      return { f: 'range', input: rangeOf(fieldsOf(range)), isRead: true, at };
    }
    case 'txn': {
      const asked = fieldsOf(txn);
      const done = listOf(asked['OperationsOnSuccess'] ?? asked['Ops']);
      const otherwise = listOf(asked['OperationsOnFailure']);
      const unknown = [...done, ...otherwise].find((each) => !PART.test(typeOf(each)));
      if (unknown !== undefined) {
        return `a transaction has ${shown(unknown)}, expected operations of Type range, put or delete`;
      }
      const parts = {
        if: listOf(asked['Conditions'] ?? asked['Conds']).map(conditionOf),
        do: done.map(partOf),
        else: otherwise.map(partOf),
      };
      const isRead = [...parts.do, ...parts.else].every((part) => 'get' in part);
      return { f: 'txn', input: parts, isRead, at: 0 };
    }
    case 'leaseGrant': {
      const { LeaseID: lease = 0 } = fieldsOf(grant);
      // Who was not told the name of a lease cannot use it.
      return { f: 'grant', input: lease, isRead: lease === 0, at: 0 };
    }
    case 'leaseRevoke':
      return { f: 'revoke', input: fieldsOf(revoke)['LeaseID'] ?? 0, isRead: false, at: 0 };
    case 'defragment':
    case 'compact':
      return undefined;
    default:
      return `Input.Type is ${shown(type)}, expected range, txn, leaseGrant, leaseRevoke, defragment or compact`;
  }
}

function conditionOf(condition: Json): Json {
  const {
    Key: key = '',
    ExpectedRevision: mod = 0,
    ExpectedVersion: version = 0,
    ExpectedValue: expected = '',
  } = fieldsOf(condition);
  const value = valueOf(expected);
  if (value !== '') return { key, value };
  return version === 0 ? { key, mod } : { key, version };
}

function typeOf(operation: Json): string {
  return textOf(fieldsOf(operation)['Type']);
}

function partOf(operation: Json): Fields {
  const its = fieldsOf(operation);
  const type = typeOf(operation);
  if (type.startsWith('range') || type === 'get') {
    return { get: rangeOf(fieldsOf(its['Range'] ?? operation)) };
  }
  if (type.startsWith('delete')) {
    const { start = '', end = null } = rangeOf(fieldsOf(its['Delete'] ?? operation));
    return { delete: end === null ? start : { start, end } };
  }
  const { Key: key = '', Value: value, LeaseID: lease = 0 } = fieldsOf(its['Put'] ?? operation);
  return { put: { key, value: valueOf(value), ...(lease === 0 ? {} : { lease }) } };
}

function rangeOf(range: Fields): Fields {
  const { Key: key = '', Start: start = key, End: end = '', Limit: limit = 0 } = range;
  // Who asks for both is told the count alone (etcd, tests/integration/clientv3/kv_test.go).
  const only = range['CountOnly'] === true ? 'count' : range['KeysOnly'] === true ? 'keys' : '';
  const behind = range['WithPrefix'] === true ? behindPrefix(textOf(start)) : end;
  return {
    start,
    end: behind === '' ? null : behind,
    limit,
    ...(only === '' ? {} : { only }),
  };
}

/** The first text that does not begin so; of none, what etcd has for no end. */
function behindPrefix(prefix: string): string {
  if (prefix === '') return '\0';
  const last = prefix.charCodeAt(prefix.length - 1);
  return prefix.slice(0, -1) + String.fromCharCode(last + 1);
}

/**
 * What an answer tells of the state in which it was given. Members that a layout does not have are not told.
 *
 * @param output - of a client that got an answer
 */
export function answerOf(request: EtcdRequest, output: Fields): Fields {
  const { Range: range, Txn: txn } = output;
  const revision = toldRevision(output['Revision']);
  const asked = fieldsOf(request.input);
  if (request.f === 'range' && isThere(range)) {
    return isOfThePast(request, output)
      ? revision
      : { ...revision, ...foundOf(fieldsOf(range), asked) };
  }
  if (request.f !== 'txn' || !isThere(txn)) return revision;
  const { TxnResult: failed = false, Failure: failure = failed, ...its } = fieldsOf(txn);
  const parts = listOf(asked[failure === true ? 'else' : 'do']);
  const results = listOf(its['Results'] ?? its['OpsResult']).map((result, i) =>
    resultOf(fieldsOf(parts[i]), fieldsOf(result)),
  );
  return { ...revision, failure, results };
}

/** True for an answer about a revision that was no longer the newest. */
export function isOfThePast({ at }: EtcdRequest, { Revision: revision }: Fields): boolean {
  return at !== 0 && at !== revision;
}

/** etcd begins with revision 1: 0 stands for none, and -1 for one that may be old. */
export function toldRevision(revision: Json | undefined): Fields {
  return typeof revision === 'number' && revision > 0 ? { revision } : {};
}

export function isThere(value: Json | undefined): boolean {
  return value !== undefined && value !== null;
}

function resultOf({ get, delete: gone }: Fields, result: Fields): Fields {
  if (get !== undefined) return foundOf(result, fieldsOf(get));
  const { Deleted: deleted } = result;
  return gone === undefined || deleted === undefined ? {} : { deleted };
}

function foundOf({ KVs: kvs, Count: count, Value: value }: Fields, asked: Fields): Fields {
  if (kvs === undefined) {
    if (value === undefined) return {};
    // The oldest layout has the value of one key, and an empty one where there is none.
    const [key = '', its] = [asked['start'], valueOf(value)];
    return { kvs: its === '' ? [] : [{ key, value: its }] };
  }
  const pairs = listOf(kvs).map((each): Json => {
    const { Key: key = '', Value: held, ModRevision: mod, Version: version } = fieldsOf(each);
    const its = valueOf(held);
    return {
      key,
      ...(asked['only'] === 'keys' && its === '' ? {} : { value: its }),
      ...(mod === undefined ? {} : { mod }),
      ...(version === undefined ? {} : { version }),
    };
  });
  return { ...(count === undefined ? {} : { count }), kvs: pairs };
}

/**
 * Long values are kept as their hash, but not by those who write them in a transaction.
 *
 * Source: toEtcdOperation and ToValueOrHash, tests/robustness/model
 */
function valueOf(value: Json | undefined): Json {
  if (typeof value === 'string') return value;
  const { Value: text = '', Hash: hash = 0 } = fieldsOf(value);
  if (hash !== 0) return { hash };
  const bytes = new TextEncoder().encode(textOf(text));
  return bytes.length < HASHED_BYTES ? text : { hash: fnv1a(bytes) };
}

/** 32 bits. @see http://www.isthe.com/chongo/tech/comp/fnv/ */
function fnv1a(bytes: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >>> 0;
}
