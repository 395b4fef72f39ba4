import type { EncodedWrite } from '../../contracts/batch.ts';
import type { Client, ServedByMetadata } from '../../contracts/client.ts';
import type { ConnectOptions, HttpRequest } from '../../contracts/target.ts';
import { type Call, findBatchWrites, toStoreCall } from '../../raft/client/calls.ts';
import { type AttemptOutcome, outcomeToCompletion } from '../../raft/client/session-client.ts';
import { Connection } from '../http/connection.ts';
import { unsupportedOperationError } from '../unsupported-operation.ts';
import { ConsulApi, okResult, keyPath, unparsableResponseFailure } from './api.ts';
import { ConsulLocks } from './locks.ts';

type CasCommand = Extract<Extract<Call, { type: 'command' }>['command'], { type: 'cas' }>;

export const SUPPORTED_MODELS: readonly string[] = ['register', 'cas-register', 'lease-lock'];
const UNSUPPORTED_OP_ERROR_CONTEXT = {
  target: 'consul',
  code: 'GONG-E404',
  models: SUPPORTED_MODELS,
};

const CAS_CONFLICT_OUTCOME: AttemptOutcome = {
  type: 'refused',
  error: 'another client changed the key after it was read',
};

export interface ConsulServerInfo {
  /** Returns the name of the server, which serves stale reads. Other requests may be forwarded. */
  readonly nameOf: () => string | undefined;
  /** The minimum session TTL that the server accepts. */
  readonly sessionSecondsMin: number;
}

export function connectTo(
  url: string,
  { readMode, model }: ConnectOptions,
  server: ConsulServerInfo,
): Client {
  const connection = new Connection(url);
  const api = new ConsulApi(connection);
  const locks = new ConsulLocks(api, server.sessionSecondsMin);

  async function read(key: string, endMs: number): Promise<AttemptOutcome> {
    const entry = await api.readEntry(key, readMode, endMs);
    if ('error' in entry) return entry;
    const name = readMode === 'stale' ? server.nameOf() : undefined;
    const served: ServedByMetadata = name === undefined ? {} : { servedBy: name };
    return { type: 'ok', value: entry.value, applied: true, served };
  }

  /** Returns undefined for an operation that Consul's key-value store does not support. */
  function performCall(call: Call, endMs: number): Promise<AttemptOutcome> | undefined {
    if (call.type === 'read') return call.of === 'value' ? read(call.key, endMs) : undefined;
    const { command } = call;
    const writes = findBatchWrites(command);
    if (writes !== undefined) return writeBatch(api, writes, endMs);
    if (command.type === 'put')
      return sendWrite(api, putRequest(command.key, command.value), endMs);
    if (command.type === 'delete') return sendWrite(api, deleteRequest(command.key), endMs);
    if (command.type === 'acquire' || command.type === 'renew' || command.type === 'release') {
      return locks.performLockCommand(command, endMs);
    }
    return command.type === 'cas' ? compareAndSet(api, command, endMs) : undefined;
  }

  return {
    async invoke(invocation, deadlineNs) {
      const call = toStoreCall(model, invocation);
      const attempted = call && performCall(call, performance.now() + deadlineNs / 1e6);
      if (attempted === undefined)
        throw unsupportedOperationError(invocation, model, UNSUPPORTED_OP_ERROR_CONTEXT);
      return outcomeToCompletion(model, invocation, await attempted);
    },
    [Symbol.asyncDispose]: () => connection[Symbol.asyncDispose](),
  };
}

/** Sends an unconditional write. */
async function sendWrite(api: ConsulApi, request: HttpRequest, endMs: number) {
  const response = await api.send(request, endMs);
  if (response.type !== 'answer') return response;
  return response.body.trim() === 'true'
    ? okResult(true)
    : unparsableResponseFailure(response.body);
}

async function writeBatch(
  api: ConsulApi,
  writes: readonly EncodedWrite[],
  endMs: number,
): Promise<AttemptOutcome> {
  const operations = writes.map(({ key, value }) => ({
    Verb: 'set',
    Key: key,
    Value: Buffer.from(value).toString('base64'),
  }));
  const result = await api.runTransaction(operations, endMs);
  if (result.type === 'committed') return okResult(true);
  return result.type === 'rolled-back' ? { type: 'refused', error: result.error } : result;
}

/**
 * Consul compares modify indexes instead of values, so the value is read first. The read is
 * always `consistent`, because a mismatch is recorded as an observation. Nothing is retried.
 */
async function compareAndSet(
  api: ConsulApi,
  { key, from, to }: CasCommand,
  endMs: number,
): Promise<AttemptOutcome> {
  const read = await api.readEntry(key, 'consistent', endMs);
  // Only the read failed, so the key was certainly not changed.
  if ('error' in read)
    return { type: 'refused', error: `read before compare-and-set failed: ${read.error}` };
  if (read.value !== from) return okResult(false);
  if (to === null)
    return from === null ? okResult(true) : deleteIfUnchanged(api, key, read.modifyIndex, endMs);
  const request = putRequest(key, to);
  const path = `${request.path}?cas=${read.modifyIndex}`;
  const response = await api.send({ ...request, path }, endMs);
  if (response.type !== 'answer') return response;
  const body = response.body.trim();
  if (body === 'true') return okResult(true);
  return body === 'false' ? CAS_CONFLICT_OUTCOME : unparsableResponseFailure(response.body);
}

/**
 * `DELETE ?cas=` also returns true when the key is already gone (`kvsDeleteCASTxn`), so two clients could
 * both delete one version. `check-index` fails for a missing key.
 */
async function deleteIfUnchanged(api: ConsulApi, Key: string, Index: number, endMs: number) {
  const operations = [
    { Verb: 'check-index', Key, Index },
    { Verb: 'delete', Key },
  ];
  const result = await api.runTransaction(operations, endMs);
  if (result.type === 'committed') return okResult(true);
  return result.type === 'rolled-back' ? CAS_CONFLICT_OUTCOME : result;
}

function putRequest(key: string, body: string): HttpRequest {
  return { method: 'PUT', path: keyPath(key), body };
}

function deleteRequest(key: string): HttpRequest {
  return { method: 'DELETE', path: keyPath(key) };
}
