import type { Footprint, FootprintDefinition, RunningServers } from '../../contracts/footprint.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { hideSecrets } from '../../lib/secrets.ts';
import { errorMessage } from '../../lib/text.ts';
import { revealUrl } from '../endpoints/url.ts';
import { BASIC_FOOTPRINT } from '../footprint.ts';
import { isRecord } from '../responses.ts';
import { targetFileError, type UserCodeBoundary } from './user-code.ts';

/** `timeoutNs` limits one request, and a call may need many. */
const REQUEST_TIMEOUTS_PER_CALL = 10;

/** Completes a target file's footprint, and checks the results of its functions. */
export function wrapFootprint(definition: FootprintDefinition, code: UserCodeBoundary): Footprint {
  const call = <Servers extends RunningServers>(
    servers: Servers,
    act: (revealed: Servers) => unknown,
  ): Promise<unknown> =>
    code
      .runWithTimeout((REQUEST_TIMEOUTS_PER_CALL * servers.timeoutNs) / MILLISECOND, () =>
        act({ ...servers, urls: servers.urls.map(revealUrl) }),
      )
      .catch((error: unknown) => {
        const [message, hidden] = [errorMessage(error), hideSecrets(errorMessage(error))];
        // SAFETY: the cause is dropped, because the log of a run would show it.
        throw hidden === message ? error : new Error(hidden);
      });
  return {
    ...BASIC_FOOTPRINT,
    targetFile: code.file,
    async findVolatileData(search) {
      const found = await call(search, (one) => definition.findVolatileData?.(one));
      if (found === undefined) return undefined;
      const { finding, remedy } = isRecord(found) ? found : {};
      if (typeof finding === 'string' && typeof remedy === 'string')
        return { finding: hideSecrets(finding), remedy: hideSecrets(remedy) };
      const what = 'footprint.findVolatileData must return { finding, remedy } or undefined';
      throw targetFileError(code, what);
    },
    ...(definition.removeKeys !== undefined && {
      async removeKeys({ urls, timeoutNs }, keyPrefix) {
        const servers = { urls, timeoutNs };
        const count = await call(servers, (one) => definition.removeKeys?.(one, keyPrefix));
        return Number.isInteger(count) ? Number(count) : undefined;
      },
    }),
  };
}
