import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import autocannon from 'autocannon';
import type { Completion } from '../../../contracts/client.ts';
import type { HttpRequest } from '../../../contracts/target.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { serializeRequest } from '../../../targets/http/connection.ts';
import { type LoadTiming, runMeasuredInterval } from './load-timing.ts';
import { type LoadResult, LoadOutcomeRecorder, OPERATION_TIMEOUT_NS } from './ledger.ts';
import { type LoadResponse, ResponseReader } from './responses.ts';
import type { MeasurementListener } from './by-function.ts';

/** The members of `lib/httpClient.js` that Gong relies on. `package.json` pins autocannon's version. */
interface AutocannonInternals extends EventEmitter {
  /** Undefined before the first connection. */
  readonly conn: Socket | undefined;
  /** Receives each chunk from the socket. */
  readonly parser: { execute(chunk: Buffer): void };
  /** The timeout of a request, in milliseconds, and its timer. */
  readonly timeout: number;
  readonly timeoutTicker: { reschedule(ms: number): void };
  /** Opens a socket and sends a request: at the start, and after a close, an error or a timeout. */
  _connect(): void;
  _doRequest(): void;
  _destroyConnection(): void;
  destroy(): void;
}

export interface CheckedRequest {
  readonly request: HttpRequest;
  /** The function, for `onMeasured`. */
  readonly f?: string;
  /** Returns the error message if the body of a response with status 200 is wrong. */
  readonly findError?: (body: string) => string | undefined;
  /** For an own load: decides the outcome of every response, whatever its status. */
  readonly classify?: (status: number, body: string) => Completion;
}

export interface HttpLoadOptions extends LoadTiming {
  /** The connections are assigned to these nodes in turn. */
  readonly urls: readonly string[];
  readonly connections: number;
  /** Returns the request that a connection, numbered from 0, sends next; undefined closes the connection. */
  readonly nextRequest: (connection: number) => CheckedRequest | undefined;
  /** Receives the body of each response with another status than 200. */
  readonly onError?: ((body: string) => void) | undefined;
  readonly onMeasured?: MeasurementListener | undefined;
}

const AUTOCANNON_DURATION_MARGIN_S = 24 * 3600;

/**
 * Generates closed-loop load with autocannon: each connection sends its next request after the
 * previous response. Requests in flight at the end are awaited, up to their timeout.
 */
export async function generateHttpLoad(options: HttpLoadOptions): Promise<LoadResult> {
  const { urls, connections } = options;
  const ledger = new LoadOutcomeRecorder(options);
  const numbers = Array.from({ length: connections }, (_, connection) => connection);
  const runs = Array.from(
    Map.groupBy(numbers, (connection) => urls[connection % urls.length] ?? ''),
    ([url, assigned]) => startAutocannon(url, assigned, ledger, options),
  );
  try {
    await runMeasuredInterval(options, ledger);
    await Promise.all(runs.map(({ done }) => done));
    return ledger.buildResult();
  } finally {
    for (const { instance } of runs) instance.stop();
  }
}

function startAutocannon(
  url: string,
  connections: readonly number[],
  ledger: LoadOutcomeRecorder,
  {
    nextRequest,
    onError,
    onMeasured,
    leadInMs,
    measuredMs,
    timeoutNs = OPERATION_TIMEOUT_NS,
  }: HttpLoadOptions,
): { readonly instance: autocannon.Instance; readonly done: Promise<unknown> } {
  const { host } = new URL(url);
  let opened = 0;
  const done = Promise.withResolvers<autocannon.Result>();
  // A rejection is handled where the promise is awaited.
  done.promise.catch(() => {});
  const instance = autocannon(
    {
      url,
      connections: connections.length,
      setupClient(client) {
        const connection = connections[opened++] ?? 0;
        trackClientRequests(client, {
          host,
          ledger,
          onError,
          onMeasured,
          next: () => nextRequest(connection),
        });
      },
      timeout: timeoutNs / SECOND,
      // Never reached: autocannon ends when all of its clients have stopped.
      duration: AUTOCANNON_DURATION_MARGIN_S + (leadInMs + measuredMs) / 1000,
      // This bounds how late autocannon notices that it should stop.
      sampleInt: 100,
    },
    (error: unknown, result) => (error === null ? done.resolve(result) : done.reject(error)),
  );
  return { instance, done: done.promise };
}

interface ClientContext extends Pick<HttpLoadOptions, 'onError' | 'onMeasured'> {
  readonly host: string;
  readonly ledger: LoadOutcomeRecorder;
  readonly next: () => CheckedRequest | undefined;
}

/**
 * Makes one autocannon client send a new request each time, report every request to the ledger, and
 * stop after its last response.
 *
 * autocannon 9 has no suitable options. `setupRequest` and `onResponse` copy all options and headers
 * for every request. autocannon drops the requests in flight when it stops. When a server closes a
 * connection, it reports nothing, keeps the lost request in its queue, and times every later response
 * from an earlier request. It also ignores `Connection: close`.
 */
function trackClientRequests(
  client: autocannon.Client,
  { host, ledger, onError, onMeasured, next }: ClientContext,
): void {
  const internals = client as unknown as AutocannonInternals;
  const connect = internals._connect.bind(client);
  const reader = new ResponseReader();
  /** Undefined while no request is in flight. */
  let sent: CheckedRequest | undefined;
  let sentMs = 0;
  let isClosing = false;

  const fail = (message: string): void => {
    if (sent === undefined) return;
    const waitedNs = (performance.now() - sentMs) * MILLISECOND;
    ledger.recordError(message, waitedNs);
    if (onMeasured && ledger.hasStarted) onMeasured(sent.f ?? '', message, waitedNs);
    sent = undefined;
  };
  const record = (response: LoadResponse | Error): void => {
    isClosing = response instanceof Error || !response.shouldKeepAlive;
    if (response instanceof Error) return fail(`invalid HTTP response: ${response.message}`);
    const latencyNs = (performance.now() - sentMs) * MILLISECOND;
    const { statusCode, body } = response;
    if (statusCode !== 200) onError?.(body);
    const own = sent?.classify?.(statusCode, body);
    if (own === undefined) {
      const error = statusCode === 200 ? sent?.findError?.(body) : `HTTP ${statusCode}`;
      if (error !== undefined) return fail(error);
    } else if (own.type !== 'ok') return fail(own.error);
    ledger.recordSuccess(latencyNs);
    if (onMeasured && ledger.hasStarted) onMeasured(sent?.f ?? '', undefined, latencyNs, own);
    sent = undefined;
  };
  internals.parser.execute = (chunk) => {
    const response = sent && reader.read(chunk);
    if (response === undefined) return;
    record(response);
    internals._doRequest();
  };
  internals.on('connError', (error: NodeJS.ErrnoException) => fail(error.code ?? error.message));

  internals._connect = () => {
    const last = internals.conn?.readableEnded === true ? reader.finish() : undefined;
    if (last !== undefined) record(last);
    // The ledger recognizes a timeout by the time that has passed.
    fail('connection closed');
    if (internals.conn !== undefined) {
      internals._destroyConnection();
      // The rest of a truncated response must not be read from the next connection.
      reader.reset();
      if (ledger.isDraining) return internals.destroy();
    }
    isClosing = false;
    connect();
  };
  internals._doRequest = () => {
    if (ledger.isDraining) return internals.destroy();
    if (isClosing) return internals._connect();
    sent = next();
    // autocannon sends the first request before it listens for the end of the client.
    if (sent === undefined) return queueMicrotask(() => internals.destroy());
    const text = serializeRequest(sent.request, host);
    ledger.recordSent();
    sentMs = performance.now();
    internals.conn?.write(text);
    internals.timeoutTicker.reschedule(internals.timeout);
  };
}
