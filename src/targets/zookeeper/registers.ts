/** A register is the data of one znode. Empty data means an absent key. */
import type { Attempted } from '../../raft/client/session-client.ts';
import { done, NOT_APPLIED } from '../stepwise/client.ts';
import {
  ANY_VERSION,
  EMPTY_WRITE,
  getData,
  type Request,
  setData,
  type Versioned,
} from './requests.ts';
import { type Ask, valueOf } from './session.ts';
import { askWithNode } from './tree.ts';

/** A request that is sent before a read to bring the server up to date. */
export type Barrier = Request<null> | undefined;

export async function read(send: Ask, path: string, barrier: Barrier): Promise<Attempted> {
  return done((await readVersioned(send, path, barrier)).content);
}

export async function write(
  send: Ask,
  path: string,
  value: string | null,
  version: number = ANY_VERSION,
): Promise<Attempted> {
  valueOf(await askWithNode(send, path, setData(path, value ?? '', version)));
  return done();
}

/** ZooKeeper compares versions. A new version may hold the same value, so `BadVersion` is only `fail`. */
export async function compareAndSet(
  send: Ask,
  path: string,
  { from, to }: { readonly from: string | null; readonly to: string | null },
): Promise<Attempted> {
  // A mismatch is recorded as an observation, so it must not be stale in any read mode.
  const { content, version } = await readVersioned(send, path, EMPTY_WRITE);
  return content === from ? write(send, path, to, version) : NOT_APPLIED;
}

async function readVersioned(
  send: Ask,
  path: string,
  barrier: Barrier,
): Promise<Versioned<string | null>> {
  if (barrier !== undefined) valueOf(await send(barrier));
  const result = await send(getData(path));
  // A znode has version 0 from its creation until its first write.
  if (result === 'NoNode') return { content: null, version: 0 };
  const { content, version } = valueOf(result);
  return { content: content === '' ? null : content, version };
}
