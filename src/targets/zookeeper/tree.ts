import { create, type Request } from './requests.ts';
import type { SendRequest, Result } from './session.ts';

const ROOT = '/gong';

/** Returns a key's znode path. The prefix keeps keys such as `..` from being read as paths. */
export function pathOf(key: string): string {
  return `${ROOT}/key-${encodeURIComponent(key)}`;
}

/**
 * Sends a request, creating the key's znode and resending if it is missing (the first attempt then
 * had no effect).
 *
 * An empty znode means the same as no znode, so creating it is invisible in a history. It is never
 * deleted, because versions and sequence numbers would restart.
 */
export async function sendCreatingNode<T>(
  send: SendRequest,
  path: string,
  request: Request<T>,
): Promise<Result<T>> {
  const result = await send(request);
  if (result !== 'NoNode') return result;
  const createEmpty = (at: string) => send({ ...create(at, '', 'persistent'), isChange: false });
  if ((await createEmpty(path)) === 'NoNode') {
    await createEmpty(ROOT);
    await createEmpty(path);
  }
  return send(request);
}
