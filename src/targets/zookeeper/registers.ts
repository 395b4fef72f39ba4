/** A register is the data of one znode. Empty data means an absent key. */
import type { AttemptOutcome } from '../../raft/client/session-client.ts';
import { okResult, NOT_APPLIED } from '../stepwise/client.ts';
import {
  ANY_VERSION,
  EMPTY_WRITE,
  getData,
  type Request,
  setData,
  type Versioned,
} from './requests.ts';
import { type SendRequest, requireValue } from './session.ts';
import { sendCreatingNode } from './tree.ts';

/** A request that is sent before a read to bring the server up to date. */
export type Barrier = Request<null> | undefined;

export async function read(
  send: SendRequest,
  path: string,
  barrier: Barrier,
): Promise<AttemptOutcome> {
  return okResult((await readVersioned(send, path, barrier)).content);
}

export async function write(
  send: SendRequest,
  path: string,
  value: string | null,
  version: number = ANY_VERSION,
): Promise<AttemptOutcome> {
  requireValue(await sendCreatingNode(send, path, setData(path, value ?? '', version)));
  return okResult();
}

/** ZooKeeper compares versions. A new version may hold the same value, so `BadVersion` is only `fail`. */
export async function compareAndSet(
  send: SendRequest,
  path: string,
  { from, to }: { readonly from: string | null; readonly to: string | null },
): Promise<AttemptOutcome> {
  // A mismatch is recorded as an observation, so it must not be stale in any read mode.
  const { content, version } = await readVersioned(send, path, EMPTY_WRITE);
  return content === from ? write(send, path, to, version) : NOT_APPLIED;
}

async function readVersioned(
  send: SendRequest,
  path: string,
  barrier: Barrier,
): Promise<Versioned<string | null>> {
  if (barrier !== undefined) requireValue(await send(barrier));
  const result = await send(getData(path));
  // A znode has version 0 from its creation until its first write.
  if (result === 'NoNode') return { content: null, version: 0 };
  const { content, version } = requireValue(result);
  return { content: content === '' ? null : content, version };
}
