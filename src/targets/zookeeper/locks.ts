/**
 * A lock is a znode that has one sequential child while it is held. The child's number is the
 * fencing token, and its data is the lease's end time. The child is not ephemeral, because in the
 * workload a lock outlives the connection of the client that acquired it.
 */
import type { Attempted } from '../../raft/client/session-client.ts';
import { done, NOT_APPLIED } from '../stepwise/client.ts';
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
import { type Ask, type Result, valueOf } from './session.ts';
import { askWithNode } from './tree.ts';

const HOLDER_PREFIX = 'holder-';
const SEQUENCE_DIGITS = 10;

export async function acquire(send: Ask, path: string, ttlMs: number): Promise<Attempted> {
  valueOf(await send(EMPTY_WRITE));
  // Each grant increments the lock znode's version, so only one of two racing clients wins.
  const { content: holders, version } = valueOf(await askWithNode(send, path, getChildren(path)));
  const guards: Request<unknown>[] = [setData(path, '', version)];
  for (const name of holders) {
    const found = await send(getData(`${path}/${name}`));
    // The lock was held a moment ago, during this operation.
    if (found === 'NoNode') return NOT_APPLIED;
    const lease = valueOf(found);
    if (Number(lease.content) > Date.now()) return NOT_APPLIED;
    // A concurrent renewal changes this version, so the holder retains the lock.
    guards.push(remove(`${path}/${name}`, lease.version));
  }
  const grant = create(`${path}/${HOLDER_PREFIX}`, leaseEnd(ttlMs), 'sequential');
  const granted = await send(multi(guards, grant));
  // Another client acquired or renewed the lock meanwhile, so it was held during this operation.
  if (granted === 'BadVersion') return NOT_APPLIED;
  return done(Number(valueOf(granted).slice(-SEQUENCE_DIGITS)));
}

export async function renew(
  send: Ask,
  path: string,
  { token, ttlMs }: { readonly token: number; readonly ttlMs: number },
): Promise<Attempted> {
  return ifHeld(await send(setData(holderPath(path, token), leaseEnd(ttlMs), ANY_VERSION)));
}

export async function release(send: Ask, path: string, token: number): Promise<Attempted> {
  return ifHeld(await send(remove(holderPath(path, token), ANY_VERSION)));
}

function ifHeld(result: Result<unknown>): Attempted {
  if (result === 'NoNode') return NOT_APPLIED;
  valueOf(result);
  return done();
}

function holderPath(path: string, token: number): string {
  return `${path}/${HOLDER_PREFIX}${String(token).padStart(SEQUENCE_DIGITS, '0')}`;
}

function leaseEnd(ttlMs: number): string {
  return String(Date.now() + ttlMs);
}
