/** A queue is a znode with a sequential child for each element. */
import type { Attempted } from '../../raft/client/session-client.ts';
import { done } from '../stepwise/client.ts';
import { ANY_VERSION, create, EMPTY_WRITE, getChildren, getData, remove } from './requests.ts';
import { type Ask, valueOf } from './session.ts';
import { askWithNode } from './tree.ts';

export async function enqueue(send: Ask, path: string, element: string): Promise<Attempted> {
  valueOf(await askWithNode(send, path, create(`${path}/element-`, element, 'sequential')));
  return done();
}

/** The client that deletes a child has dequeued it. Children are tried from oldest to newest. */
export async function dequeue(send: Ask, path: string): Promise<Attempted> {
  valueOf(await send(EMPTY_WRITE));
  const listed = await send(getChildren(path));
  const names = listed === 'NoNode' ? [] : valueOf(listed).content;
  if (names.length === 0) return done(null);
  for (const name of names) {
    const element = await send(getData(`${path}/${name}`));
    if (element === 'NoNode') continue;
    const { content } = valueOf(element);
    const removed = await send(remove(`${path}/${name}`, ANY_VERSION));
    if (removed === 'NoNode') continue;
    valueOf(removed);
    return done(content);
  }
  // Other clients took all listed elements, but more may have arrived. Retry until the deadline.
  return dequeue(send, path);
}
