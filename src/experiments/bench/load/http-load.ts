import autocannon from 'autocannon';
import type { HttpRequest } from '../../../contracts/target.ts';
import { SECOND } from '../../../lib/duration.ts';
import { accountFor } from './autocannon-client.ts';
import { type LoadTiming, runMeasuredInterval } from './load-timing.ts';
import { OperationLedger, type LoadResult, TIMEOUT_NS } from './ledger.ts';

export interface HttpLoad extends LoadTiming {
  /** The base URL of one server. */
  readonly url: string;
  readonly connections: number;
  /** Returns the requests that a connection, numbered from 0, sends in a loop. */
  readonly requestsOf: (connection: number) => readonly HttpRequest[];
}

const SPARE_SECONDS = 24 * 3600;

/**
 * Generates closed-loop load with autocannon: each connection sends its next request after the
 * previous response. Requests in flight at the end are awaited, up to their timeout.
 */
export async function loadByHttp(options: HttpLoad): Promise<LoadResult> {
  const { url, connections, requestsOf, leadInMs, measuredMs, timeoutNs = TIMEOUT_NS } = options;
  const ledger = new OperationLedger(timeoutNs);
  let opened = 0;
  const done = Promise.withResolvers<autocannon.Result>();
  // A rejection is handled below, where the promise is awaited.
  done.promise.catch(() => {});
  const run = autocannon(
    {
      url,
      connections,
      setupClient(client) {
        client.setRequests(requestsOf(opened++).map(toAutocannonRequest));
        accountFor(client, ledger);
      },
      timeout: timeoutNs / SECOND,
      // Never reached: autocannon ends when all of its clients have stopped.
      duration: SPARE_SECONDS + (leadInMs + measuredMs) / 1000,
      // This bounds how late autocannon notices that it should stop.
      sampleInt: 100,
    },
    (error: unknown, result) => (error === null ? done.resolve(result) : done.reject(error)),
  );
  try {
    const seconds = await runMeasuredInterval(options, ledger);
    await done.promise;
    return ledger.close(seconds);
  } finally {
    run.stop();
  }
}

/** Returns a copy, because autocannon mutates the requests that it is given. */
function toAutocannonRequest({ headers, ...request }: HttpRequest): autocannon.Request {
  const type = request.body === undefined ? {} : { 'content-type': 'application/json' };
  return { ...request, headers: { ...type, ...headers } };
}
