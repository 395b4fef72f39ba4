/**
 * A lock is a znode that has one sequential child while it is held. The child's number is the
 * fencing token, and its data is the lease's end time. The child is not ephemeral, because in the
 * workload a lock outlives the connection of the client that acquired it.
 */
import type { AttemptOutcome } from '../../raft/client/session-client.ts';
import { okResult, NOT_APPLIED } from '../stepwise/client.ts';
import {
  ANY_VERSION,
  create,
  EMPTY_WRITE,
  getChildren,
  getData,
  multi,
  remove,
  type Request,
  setData,
} from './requests.ts';
import { type SendRequest, type Result, requireValue } from './session.ts';
import { sendCreatingNode } from './tree.ts';

const HOLDER_PREFIX = 'holder-';
const SEQUENCE_DIGITS = 10;

export async function acquire(
  send: SendRequest,
  path: string,
  ttlMs: number,
): Promise<AttemptOutcome> {
  requireValue(await send(EMPTY_WRITE));
  // Each grant increments the lock znode's version, so only one of two racing clients wins.
  const { content: holders, version } = requireValue(
    await sendCreatingNode(send, path, getChildren(path)),
  );
  const guards: Request<unknown>[] = [setData(path, '', version)];
  for (const name of holders) {
    const found = await send(getData(`${path}/${name}`));
    // The lock was held a moment ago, during this operation.
    if (found === 'NoNode') return NOT_APPLIED;
    const lease = requireValue(found);
    if (Number(lease.content) > Date.now()) return NOT_APPLIED;
    // A concurrent renewal changes this version, so the holder retains the lock.
    guards.push(remove(`${path}/${name}`, lease.version));
  }
  const grant = create(`${path}/${HOLDER_PREFIX}`, leaseEnd(ttlMs), 'sequential');
  const granted = await send(multi(guards, grant));
  // Another client acquired or renewed the lock meanwhile, so it was held during this operation.
  if (granted === 'BadVersion') return NOT_APPLIED;
  return okResult(Number(requireValue(granted).slice(-SEQUENCE_DIGITS)));
}

export async function renew(
  send: SendRequest,
  path: string,
  { token, ttlMs }: { readonly token: number; readonly ttlMs: number },
): Promise<AttemptOutcome> {
  return ifHeld(await send(setData(holderPath(path, token), leaseEnd(ttlMs), ANY_VERSION)));
}

export async function release(
  send: SendRequest,
  path: string,
  token: number,
): Promise<AttemptOutcome> {
  return ifHeld(await send(remove(holderPath(path, token), ANY_VERSION)));
}

function ifHeld(result: Result<unknown>): AttemptOutcome {
  if (result === 'NoNode') return NOT_APPLIED;
  requireValue(result);
  return okResult();
}

function holderPath(path: string, token: number): string {
  return `${path}/${HOLDER_PREFIX}${String(token).padStart(SEQUENCE_DIGITS, '0')}`;
}

function leaseEnd(ttlMs: number): string {
  return String(Date.now() + ttlMs);
}
