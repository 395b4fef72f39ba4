import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Json } from '../../../../checker/index.ts';

/** The largest int64, as a string because a JavaScript number cannot represent it. */
export const INT64_MAX_TEXT = '9223372036854775807';

export type JsonObject = { readonly [name: string]: Json };
/** One operation as JSON text. */
export type Operation = string;

/** Formats an operation. A time may be a string of digits if it exceeds the range of a number. */
function formatOperation(
  client: number,
  [start, end]: readonly [Json, Json],
  parts: JsonObject,
): Operation {
  const { Input = null, Output = null, ...more } = parts;
  const operation = { ClientId: client, Input, Call: start, Output, Return: end, ...more };
  const text = JSON.stringify(operation, undefined, 2);
  return `${text.replaceAll(/"(Call|Return)": "(\d+)"/g, '"$1": $2')}\n`;
}

/** Formats an operation as etcd 3.7 does, including unset members outside of values. */
export function formatEtcd37Operation(
  client: number,
  times: readonly [Json, Json],
  input: JsonObject,
  output: JsonObject,
): Operation {
  const none = {
    Txn: null,
    Range: null,
    LeaseGrant: null,
    LeaseRevoke: null,
    Defragment: null,
    Compact: null,
  };
  const Input = { Type: '', ...none, ...input };
  const unset = { ClientError: '', Revision: 0, Persisted: false, PersistedRevision: 0, Error: '' };
  return formatOperation(client, times, {
    Input,
    Output: { ...none, ...unset, ...output },
    Metadata: null,
  });
}

/** Formats an operation as etcd 3.5's first robustness tests did, with Unix timestamps. */
export function formatEtcd35Operation(
  client: number,
  times: readonly [Json, Json],
  txn: JsonObject,
  output: JsonObject,
): Operation {
  const none = { LeaseGrant: null, LeaseRevoke: null, Defragment: null };
  const Input = { Type: 'txn', ...none, Txn: { Conds: null, ...txn } };
  const unset = { Err: null, Revision: 0, ResultUnknown: false, Txn: null };
  return formatOperation(client, times, { Input, Output: { ...unset, ...none, ...output } });
}

const DEFAULT_RANGE_OPTIONS = { Start: '', End: '', Limit: 0, KeysOnly: false, CountOnly: false };

const EMPTY_OP = {
  Type: '',
  Range: DEFAULT_RANGE_OPTIONS,
  Put: { Key: '', Value: {}, LeaseID: 0 },
  Delete: { Key: '' },
};

export function rangeOp(options: JsonObject): Json {
  return { ...EMPTY_OP, Type: 'range-operation', Range: { ...DEFAULT_RANGE_OPTIONS, ...options } };
}

export function putOp(Key: string, text: string, LeaseID: Json = 0): Json {
  return { ...EMPTY_OP, Type: 'put-operation', Put: { Key, Value: { Value: text }, LeaseID } };
}

export function deleteOp(Key: string): Json {
  return { ...EMPTY_OP, Type: 'delete-operation', Delete: { Key } };
}

export function makeTxnRequest(
  onSuccess: readonly Json[],
  conditions: readonly Json[] | null = null,
  onFailure: readonly Json[] | null = null,
): JsonObject {
  const parts = { OperationsOnSuccess: onSuccess, OperationsOnFailure: onFailure };
  return { Type: 'txn', Txn: { Conditions: conditions, ...parts } };
}

export function rangeRequest(options: JsonObject, Revision: number = 0): JsonObject {
  return { Type: 'range', Range: { ...DEFAULT_RANGE_OPTIONS, ...options, Revision } };
}

export function makeKeyValueRecord(
  Key: string,
  text: string,
  ModRevision: number,
  Version: number = 1,
): Json {
  return { Key, Value: text === '' ? {} : { Value: text }, ModRevision, Version };
}

export function rangeResponse(
  Revision: number,
  KVs: readonly Json[],
  Count: number = KVs.length,
): JsonObject {
  return { Revision, Range: { KVs, Count } };
}

/** Returns the output of a successful transaction. */
export function txnResponse(Revision: number, ...results: readonly JsonObject[]): JsonObject {
  const Results = results.map((each) => ({ KVs: null, Count: 0, Deleted: 0, ...each }));
  return { Revision, Txn: { Failure: false, Results } };
}

/** Writes a report with one operation list per client, and returns its directory. */
export function writeReport(root: string, clients: readonly (readonly Operation[])[]): string {
  for (const [i, operations] of clients.entries()) {
    const folder = path.join(root, `client-${i + 1}`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(path.join(folder, 'operations.json'), operations.join(''));
    writeFileSync(path.join(folder, 'watch.json'), '{"Request": {"Key": ""}, "Responses": []}\n');
  }
  return root;
}
