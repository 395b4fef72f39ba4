import type { EncodedWrite } from '../../contracts/batch.ts';
import type { Client } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import { type Call, findBatchWrites } from '../../raft/client/calls.ts';
import type { AttemptOutcome } from '../../raft/client/session-client.ts';
import { createMultiRequestClient, okResult, NOT_APPLIED_OUTCOME } from '../stepwise/client.ts';
import {
  NO_OP_WRITE_REQUEST,
  SYNC_REQUEST,
  ANY_VERSION,
  getData,
  type Request,
  setData,
  type VersionedContent,
  createZnodeRequest,
  getChildrenRequest,
  deleteZnodeRequest,
  multiRequest,
} from './requests.ts';
import {
  type SendRequest,
  Session,
  unwrapOrThrowConflict,
  type ValueOrConflict,
} from './session.ts';

export const SUPPORTED_MODELS: readonly string[] = [
  'register',
  'cas-register',
  'queue',
  'lease-lock',
];

/** The barrier request of each read mode, with the default mode first. */
export const BARRIER_BY_READ_MODE: ReadonlyMap<string, PreReadSyncRequest> = new Map([
  ['sync', SYNC_REQUEST],
  ['local', undefined],
  ['quorum', NO_OP_WRITE_REQUEST],
]);

export function connectTo(url: string, { readMode, model }: ConnectOptions): Client {
  const session = new Session(url);
  const barrier = BARRIER_BY_READ_MODE.get(readMode);
  return createMultiRequestClient({
    target: 'zookeeper',
    model,
    models: SUPPORTED_MODELS,
    connection: session,
    perform: (call, endMs) => performOperation((sent) => session.send(sent, endMs), call, barrier),
  });
}

function performOperation(
  send: SendRequest,
  call: Call,
  barrier: PreReadSyncRequest,
): Promise<AttemptOutcome> | undefined {
  if (call.type === 'read') return read(send, znodePathOf(call.key), barrier);
  const { command } = call;
  const writes = findBatchWrites(command);
  if (writes !== undefined) return writeBatch(send, writes);
  if (!('key' in command)) return undefined;
  const path = znodePathOf(command.key);
  if (command.type === 'put') return write(send, path, command.value);
  if (command.type === 'delete') return write(send, path, null);
  if (command.type === 'cas') return compareAndSet(send, path, command);
  if (command.type === 'enqueue') return enqueue(send, path, command.element);
  if (command.type === 'dequeue') return dequeue(send, path);
  if (command.type === 'acquire') return acquire(send, path, command.ttlMs);
  if (command.type === 'renew') return renew(send, path, command);
  return command.type === 'release' ? release(send, path, command.token) : undefined;
}

// A register is the data of one znode. Empty data means an absent key.

/** A request that is sent before a read to bring the server up to date. */
type PreReadSyncRequest = Request<null> | undefined;

async function read(
  send: SendRequest,
  path: string,
  barrier: PreReadSyncRequest,
): Promise<AttemptOutcome> {
  return okResult((await readVersioned(send, path, barrier)).content);
}

async function write(
  send: SendRequest,
  path: string,
  value: string | null,
  version: number = ANY_VERSION,
): Promise<AttemptOutcome> {
  unwrapOrThrowConflict(
    await sendCreatingMissingZnode(send, path, setData(path, value ?? '', version)),
  );
  return okResult();
}

/** Creates the znodes in one transaction. They exist only if an earlier attempt has lost its response. */
async function writeBatch(
  send: SendRequest,
  writes: readonly EncodedWrite[],
): Promise<AttemptOutcome> {
  const creations = writes.map(({ key, value }) =>
    createZnodeRequest(znodePathOf(key), value, 'persistent'),
  );
  const last = creations.pop();
  if (last === undefined) return okResult();
  const result = await sendCreatingMissingZnode(
    send,
    ROOT_ZNODE_PATH,
    multiRequest(creations, last),
  );
  if (result !== 'NodeExists') unwrapOrThrowConflict(result);
  else for (const { key, value } of writes) await write(send, znodePathOf(key), value);
  return okResult();
}

/** ZooKeeper compares versions. A new version may hold the same value, so `BadVersion` is only `fail`. */
async function compareAndSet(
  send: SendRequest,
  path: string,
  { from, to }: { readonly from: string | null; readonly to: string | null },
): Promise<AttemptOutcome> {
  // A mismatch is recorded as an observation, so it must not be stale in any read mode.
  const { content, version } = await readVersioned(send, path, NO_OP_WRITE_REQUEST);
  return content === from ? write(send, path, to, version) : NOT_APPLIED_OUTCOME;
}

async function readVersioned(
  send: SendRequest,
  path: string,
  barrier: PreReadSyncRequest,
): Promise<VersionedContent<string | null>> {
  if (barrier !== undefined) unwrapOrThrowConflict(await send(barrier));
  const result = await send(getData(path));
  // A znode has version 0 from its creation until its first write.
  if (result === 'NoNode') return { content: null, version: 0 };
  const { content, version } = unwrapOrThrowConflict(result);
  return { content: content === '' ? null : content, version };
}

// A queue is a znode with a sequential child for each element.

async function enqueue(send: SendRequest, path: string, element: string): Promise<AttemptOutcome> {
  const create = createZnodeRequest(`${path}/element-`, element, 'sequential');
  unwrapOrThrowConflict(await sendCreatingMissingZnode(send, path, create));
  return okResult();
}

/** The client that deletes a child has dequeued it. Children are tried from oldest to newest. */
async function dequeue(send: SendRequest, path: string): Promise<AttemptOutcome> {
  unwrapOrThrowConflict(await send(NO_OP_WRITE_REQUEST));
  const listed = await send(getChildrenRequest(path));
  const names = listed === 'NoNode' ? [] : unwrapOrThrowConflict(listed).content;
  if (names.length === 0) return okResult(null);
  for (const name of names) {
    const element = await send(getData(`${path}/${name}`));
    if (element === 'NoNode') continue;
    const { content } = unwrapOrThrowConflict(element);
    const removed = await send(deleteZnodeRequest(`${path}/${name}`, ANY_VERSION));
    if (removed === 'NoNode') continue;
    unwrapOrThrowConflict(removed);
    return okResult(content);
  }
  // Other clients took all listed elements, but more may have arrived. Retry until the deadline.
  return dequeue(send, path);
}

// A lock is a znode that has one sequential child while it is held. The child's number is the
// fencing token, and its data is the lease's end time. The child is not ephemeral, because in the
// workload a lock outlives the connection of the client that acquired it.

const HOLDER_ZNODE_PREFIX = 'holder-';
const ZNODE_SEQUENCE_DIGITS = 10;

async function acquire(send: SendRequest, path: string, ttlMs: number): Promise<AttemptOutcome> {
  unwrapOrThrowConflict(await send(NO_OP_WRITE_REQUEST));
  // Each grant increments the lock znode's version, so only one of two racing clients wins.
  const { content: holders, version } = unwrapOrThrowConflict(
    await sendCreatingMissingZnode(send, path, getChildrenRequest(path)),
  );
  const guards: Request<unknown>[] = [setData(path, '', version)];
  for (const name of holders) {
    const found = await send(getData(`${path}/${name}`));
    // The lock was held a moment ago, during this operation.
    if (found === 'NoNode') return NOT_APPLIED_OUTCOME;
    const lease = unwrapOrThrowConflict(found);
    if (Number(lease.content) > Date.now()) return NOT_APPLIED_OUTCOME;
    // A concurrent renewal changes this version, so the holder retains the lock.
    guards.push(deleteZnodeRequest(`${path}/${name}`, lease.version));
  }
  const prefix = `${path}/${HOLDER_ZNODE_PREFIX}`;
  const grant = createZnodeRequest(prefix, formatLeaseExpiry(ttlMs), 'sequential');
  const granted = await send(multiRequest(guards, grant));
  // Another client acquired or renewed the lock meanwhile, so it was held during this operation.
  if (granted === 'BadVersion') return NOT_APPLIED_OUTCOME;
  return okResult(Number(unwrapOrThrowConflict(granted).slice(-ZNODE_SEQUENCE_DIGITS)));
}

async function renew(
  send: SendRequest,
  path: string,
  { token, ttlMs }: { readonly token: number; readonly ttlMs: number },
): Promise<AttemptOutcome> {
  const extend = setData(lockOwnerZnodePath(path, token), formatLeaseExpiry(ttlMs), ANY_VERSION);
  return toLockOperationOutcome(await send(extend));
}

async function release(send: SendRequest, path: string, token: number): Promise<AttemptOutcome> {
  return toLockOperationOutcome(
    await send(deleteZnodeRequest(lockOwnerZnodePath(path, token), ANY_VERSION)),
  );
}

function toLockOperationOutcome(result: ValueOrConflict<unknown>): AttemptOutcome {
  if (result === 'NoNode') return NOT_APPLIED_OUTCOME;
  unwrapOrThrowConflict(result);
  return okResult();
}

function lockOwnerZnodePath(path: string, token: number): string {
  return `${path}/${HOLDER_ZNODE_PREFIX}${String(token).padStart(ZNODE_SEQUENCE_DIGITS, '0')}`;
}

function formatLeaseExpiry(ttlMs: number): string {
  return String(Date.now() + ttlMs);
}

export const ROOT_ZNODE_PATH = '/gong';

/** Returns a key's znode path. The prefix keeps keys such as `..` from being read as paths. */
export function znodePathOf(key: string): string {
  return `${ROOT_ZNODE_PATH}/key-${encodeURIComponent(key)}`;
}

/**
 * Sends a request, creating the key's znode and resending if it is missing (the first attempt then
 * had no effect).
 *
 * An empty znode means the same as no znode, so creating it is invisible in a history. It is never
 * deleted, because versions and sequence numbers would restart.
 */
async function sendCreatingMissingZnode<T>(
  send: SendRequest,
  path: string,
  request: Request<T>,
): Promise<ValueOrConflict<T>> {
  const result = await send(request);
  if (result !== 'NoNode') return result;
  const createEmpty = (at: string) =>
    send({ ...createZnodeRequest(at, '', 'persistent'), isChange: false });
  if ((await createEmpty(path)) === 'NoNode') {
    await createEmpty(ROOT_ZNODE_PATH);
    await createEmpty(path);
  }
  return send(request);
}
