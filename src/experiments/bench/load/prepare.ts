import type { Clock } from '../../../contracts/clock.ts';
import type { HttpRequest } from '../../../contracts/target.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import type { QuotaGuard } from '../../guards/quota-guard.ts';
import type { CannedResponses } from './ceiling.ts';
import type { OperationCounter } from '../../../analysis/statistics/operation-counts.ts';
import { OPERATION_TIMEOUT_NS } from './ledger.ts';
import { findRequestBuilder } from './generator.ts';
import type { BenchOperation, OperationStream } from './operations.ts';
import type { BenchCluster } from './store.ts';

export interface PrepareOptions {
  readonly store: BenchCluster;
  readonly operations: readonly BenchOperation[];
  readonly stream: OperationStream;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly unmeasured: OperationCounter;
  /** Present for a running cluster. `signal` aborts when it stops the load. */
  readonly guard?: QuotaGuard | undefined;
}

/** Enough samples for a mixed load to draw both reads and writes. */
const RESPONSE_SAMPLE_COUNT = 64;

/** Samples the store's responses for the bare server; undefined without HTTP requests. */
export async function captureCannedResponses(
  prepared: PrepareOptions,
): Promise<CannedResponses | undefined> {
  const { store, operations, stream, signal } = prepared;
  const url = store.url(await store.findLeader());
  const answers: Record<string, string> = {};
  for (const operation of operations.filter(({ type }) => type !== 'ycsb')) {
    const requests = findRequestBuilder(store.target, { operation, ratePerSecond: undefined });
    const draw = stream.createSampler(operation);
    for (let i = 0; i < RESPONSE_SAMPLE_COUNT && !signal.aborted; i++) {
      const request = requests?.buildRequest(draw(), operation);
      if (request === undefined) return undefined;
      const { method, path } = request;
      // A response is stored by method and path, and by method for paths that contain a key.
      const names = [`${method} ${path}`, method].filter((name) => !(name in answers));
      if (names.length === 0) continue;
      if (prepared.guard?.admitWrite(stream.data.valueBytes, false) === false) return undefined;
      const answer = await fetchSampleResponse(url, request, prepared);
      // The measurement reports a store that does not respond. The bare server has a default response.
      if (answer === undefined) break;
      for (const name of names) answers[name] = answer;
    }
  }
  return answers;
}

/** @returns the body of the response; undefined if there was no response */
async function fetchSampleResponse(
  url: string,
  { method, path, body, headers }: HttpRequest,
  { clock, unmeasured }: PrepareOptions,
): Promise<string | undefined> {
  const sentNs = clock.now();
  try {
    const response = await fetch(url + path, {
      method,
      body: body ?? null,
      headers: { 'content-type': 'application/json', ...headers },
      signal: AbortSignal.timeout(OPERATION_TIMEOUT_NS / MILLISECOND),
    });
    const answer = await response.text();
    if (response.status === 200) unmeasured.recordSuccess();
    else unmeasured.recordError(`HTTP ${response.status}`, clock.now() - sentNs);
    return answer;
  } catch (error) {
    const cause = error instanceof Error ? (error.cause ?? error) : error;
    unmeasured.recordError(String(cause), clock.now() - sentNs);
    return undefined;
  }
}
