/** A queue is a znode with a sequential child for each element. */
import type { AttemptOutcome } from '../../raft/client/session-client.ts';
import { okResult } from '../stepwise/client.ts';
import { ANY_VERSION, create, EMPTY_WRITE, getChildren, getData, remove } from './requests.ts';
import { type SendRequest, requireValue } from './session.ts';
import { sendCreatingNode } from './tree.ts';

export async function enqueue(
  send: SendRequest,
  path: string,
  element: string,
): Promise<AttemptOutcome> {
  requireValue(
    await sendCreatingNode(send, path, create(`${path}/element-`, element, 'sequential')),
  );
  return okResult();
}

/** The client that deletes a child has dequeued it. Children are tried from oldest to newest. */
export async function dequeue(send: SendRequest, path: string): Promise<AttemptOutcome> {
  requireValue(await send(EMPTY_WRITE));
  const listed = await send(getChildren(path));
  const names = listed === 'NoNode' ? [] : requireValue(listed).content;
  if (names.length === 0) return okResult(null);
  for (const name of names) {
    const element = await send(getData(`${path}/${name}`));
    if (element === 'NoNode') continue;
    const { content } = requireValue(element);
    const removed = await send(remove(`${path}/${name}`, ANY_VERSION));
    if (removed === 'NoNode') continue;
    requireValue(removed);
    return okResult(content);
  }
  // Other clients took all listed elements, but more may have arrived. Retry until the deadline.
  return dequeue(send, path);
}
