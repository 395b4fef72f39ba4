import { create, type Request } from './requests.ts';
import type { Ask, Result } from './session.ts';

const ROOT = '/gong';

/** The node of a key. The prefix keeps keys such as `..` from being read as paths. */
export function pathOf(key: string): string {
  return `${ROOT}/key-${encodeURIComponent(key)}`;
}

/**
 * Sends a request that needs the node of a key. If ZooKeeper answers that the node is missing, the request
 * had no effect; then the node is created and the request is made for it.
 *
 * A new node is empty, which means the same as no node. So creating it is no change in a history. It is never
 * deleted, since versions and sequence numbers would start again.
 */
export async function askWithNode<T>(
  ask: Ask,
  path: string,
  request: Request<T>,
): Promise<Result<T>> {
  const result = await ask(request);
  if (result !== 'NoNode') return result;
  const createEmpty = (at: string) => ask({ ...create(at, '', 'persistent'), isChange: false });
  if ((await createEmpty(path)) === 'NoNode') {
    await createEmpty(ROOT);
    await createEmpty(path);
  }
  return ask(request);
}
