/** The target of `--request` without `--target`: an HTTP server of which Gong knows only the address. */
import { once } from 'node:events';
import type { NodeStatus, ProbeFailure, Target } from '../../contracts/target.ts';
import { InvariantError } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { errorMessage } from '../../lib/text.ts';
import { acceptAddresses } from '../endpoints/address-only.ts';
import { endpointError } from '../endpoints/url.ts';
import { describeSocketError, openSocket } from './connection.ts';

const NAME = 'http';

export function makePlainHttpTarget(): Target {
  return {
    name: NAME,
    functions: [],
    readModes: ['default'],
    probeFix: 'make the server listen on the port that Gong gives it',
    nodesDefault: () => 1,
    promises: () => ({ consistency: 'linearizable' }),
    acceptEndpoints(urls) {
      const other = urls.find((url) => !/^https?:/i.test(url));
      if (other !== undefined)
        throw endpointError(
          other,
          'is not an HTTP URL',
          'without --target, Gong takes the server for an HTTP server',
          'name the store, as in --target redis or --target postgres',
        );
      const loginFix = "pass the login as a header: --header 'Authorization: Basic env:LOGIN'";
      return acceptAddresses(NAME, urls, { tlsScheme: 'https', usesPath: true, loginFix });
    },
    resolveSettings(settings) {
      const [name] = Object.keys(settings);
      if (name === undefined) return {};
      throw usageError({
        code: 'GONG-E063',
        what: `unknown setting ${name}`,
        why: 'a plain HTTP server has no settings',
        fix: 'remove --set, or pass a target file as --target',
      });
    },
    // The server must get no request but those of the user, so the probe only connects.
    async probe(url, timeoutNs): Promise<NodeStatus | ProbeFailure> {
      const address = new URL(url);
      const socket = openSocket(address, {}).on('error', () => {});
      try {
        const signal = AbortSignal.timeout(Math.ceil(timeoutNs / MILLISECOND));
        await once(socket, address.protocol === 'https:' ? 'secureConnect' : 'connect', { signal });
        return {};
      } catch (error) {
        return {
          failure: error instanceof Error ? describeSocketError(error) : errorMessage(error),
        };
      } finally {
        socket.destroy();
      }
    },
    connect() {
      throw new InvariantError('a plain HTTP server has no built-in operations');
    },
  };
}
