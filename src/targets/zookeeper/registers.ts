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

export async function read(ask: Ask, path: string, barrier: Barrier): Promise<Attempted> {
  return done((await current(ask, path, barrier)).content);
}

export async function write(
  ask: Ask,
  path: string,
  value: string | null,
  version: number = ANY_VERSION,
): Promise<Attempted> {
  valueOf(await askWithNode(ask, path, setData(path, value ?? '', version)));
  return done();
}

/** ZooKeeper compares versions. A new version may hold the same value, so `BadVersion` is only `fail`. */
export async function compareAndSet(
  ask: Ask,
  path: string,
  { from, to }: { readonly from: string | null; readonly to: string | null },
): Promise<Attempted> {
  // A mismatch is recorded as an observation, so it must not be stale in any read mode.
  const { content, version } = await current(ask, path, EMPTY_WRITE);
  return content === from ? write(ask, path, to, version) : NOT_APPLIED;
}

async function current(
  ask: Ask,
  path: string,
  barrier: Barrier,
): Promise<Versioned<string | null>> {
  if (barrier !== undefined) valueOf(await ask(barrier));
  const result = await ask(getData(path));
  // A znode has version 0 from its creation until its first write.
  if (result === 'NoNode') return { content: null, version: 0 };
  const { content, version } = valueOf(result);
  return { content: content === '' ? null : content, version };
}
