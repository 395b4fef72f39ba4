import type { EventEmitter } from 'node:events';
import type autocannon from 'autocannon';
import { MILLISECOND } from '../../../lib/duration.ts';
import type { OperationLedger } from './ledger.ts';

/** The members of `lib/httpClient.js` that Gong relies on. `package.json` pins autocannon's version. */
interface Internals extends EventEmitter {
  /** Undefined before the first connection. */
  readonly conn: unknown;
  readonly parser: { initialize(type: 'RESPONSE'): void };
  /** Opens a socket and sends a request: at the start, and after a close, an error or a timeout. */
  _connect(): void;
  _doRequest(): void;
  /** Closes the socket and empties the queue of pending requests. */
  _destroyConnection(): void;
  destroy(): void;
}

/**
 * Makes one autocannon client report every request to the ledger, and stop after its last response.
 *
 * autocannon 9 has no option for either. It drops the requests in flight when it stops. When a server
 * closes a connection, it reports nothing, keeps the lost request in its queue, and times every later
 * response from an earlier request. It also ignores `Connection: close`.
 */
export function accountFor(client: autocannon.Client, ledger: OperationLedger): void {
  const internals = client as unknown as Internals;
  const connect = internals._connect.bind(client);
  const send = internals._doRequest.bind(client);
  /** Undefined while no request is in flight. */
  let sentMs: number | undefined;
  let isClosing = false;

  const fail = (message: string): void => {
    if (sentMs === undefined) return;
    ledger.recordError(message, (performance.now() - sentMs) * MILLISECOND);
    sentMs = undefined;
  };
  internals.on('headers', ({ shouldKeepAlive }: { readonly shouldKeepAlive: boolean }) => {
    isClosing = !shouldKeepAlive;
  });
  internals.on('response', (status: number, _bytes: number, latencyMs: number) => {
    if (status !== 200) return fail(`HTTP ${status}`);
    ledger.recordSuccess(latencyMs * MILLISECOND);
    sentMs = undefined;
  });
  internals.on('connError', (error: NodeJS.ErrnoException) => fail(error.code ?? error.message));

  internals._connect = () => {
    // The ledger recognizes a timeout by the time that has passed.
    fail('connection closed');
    if (internals.conn !== undefined) {
      internals._destroyConnection();
      // The rest of a truncated response must not be read from the next connection.
      internals.parser.initialize('RESPONSE');
      if (ledger.isDraining) return internals.destroy();
    }
    isClosing = false;
    connect();
  };
  internals._doRequest = () => {
    if (ledger.isDraining) return internals.destroy();
    if (isClosing) return internals._connect();
    ledger.recordSent();
    sentMs = performance.now();
    send();
  };
}
