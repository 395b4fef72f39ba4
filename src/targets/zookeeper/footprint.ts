import type { Footprint } from '../../contracts/footprint.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { BASIC_FOOTPRINT, extendFullStorePattern, tryEachServer } from '../footprint.ts';
import { ROOT_ZNODE_PATH, znodePathOf } from './client.ts';
import { ANY_VERSION, deleteZnodeRequest, getChildrenRequest, SYNC_REQUEST } from './requests.ts';
import { type SendRequest, Session, unwrapOrThrowConflict } from './session.ts';

export const ZOOKEEPER_FOOTPRINT: Footprint = {
  ...BASIC_FOOTPRINT,
  describe: (keyPrefix) => `znodes whose paths start with ${znodePathOf(keyPrefix)}`,
  fullStorePattern: extendFullStorePattern(/\bQuotaExceeded\b/),
  removeKeys: ({ urls, timeoutNs }, keyPrefix) =>
    tryEachServer(urls, async (url) => {
      await using session = new Session(url);
      const send: SendRequest = (request) =>
        session.send(request, performance.now() + timeoutNs / MILLISECOND);
      await send(SYNC_REQUEST);
      const all = await listChildPaths(send, ROOT_ZNODE_PATH);
      const own = all.filter((path) => path.startsWith(znodePathOf(keyPrefix)));
      for (const path of own) {
        // Queues and locks have children.
        for (const one of [...(await listChildPaths(send, path)), path])
          await send(deleteZnodeRequest(one, ANY_VERSION));
      }
      return own.length;
    }),
};

/** One response has all names, so this can fail beyond about 400,000 children. */
async function listChildPaths(send: SendRequest, path: string): Promise<readonly string[]> {
  const listed = await send(getChildrenRequest(path));
  const names = listed === 'NoNode' ? [] : unwrapOrThrowConflict(listed).content;
  return names.map((name) => `${path}/${name}`);
}
