import type { Clock } from '../../../contracts/clock.ts';
import type { HttpRequest } from '../../../contracts/target.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { makeRandom } from '../../../lib/prng.ts';
import { UserError } from '../../../lib/user-error.ts';
import type { CannedResponses } from './ceiling.ts';
import { performInvocations } from './client-load.ts';
import { OperationCounter } from '../../../analysis/statistics/operation-counts.ts';
import { OPERATION_TIMEOUT_NS } from './ledger.ts';
import {
  type KeySpaceSettings,
  initialKeyWrites,
  type BenchOperation,
  createOperationSampler,
} from './operations.ts';
import type { BenchCluster } from './store.ts';

export interface PrepareOptions {
  readonly store: BenchCluster;
  readonly operations: readonly BenchOperation[];
  readonly data: KeySpaceSettings;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly unmeasured: OperationCounter;
}

const SETUP_CONNECTION_COUNT = 32;
const COSTLY_CONNECTION_COUNT = 4;
/** Enough samples for a mixed load to draw both reads and writes. */
const RESPONSE_SAMPLE_COUNT = 64;

/**
 * Writes every key once, so that reads find a value.
 *
 * @throws UserError (`infrastructure`, GONG-E314) if no write succeeds
 */
export async function populateKeys(prepared: PrepareOptions): Promise<void> {
  const { store, operations, data, clock, signal, unmeasured } = prepared;
  const writer = operations.find(({ type }) => type !== 'txn');
  // Transactions write their own keys.
  if (writer === undefined) return;
  const url = store.url(await store.findLeader());
  const { model, readMode } = writer;
  const connect = () => store.target.connect(url, { model, readMode, inSessions: false });
  const writes = initialKeyWrites(data);
  const most =
    store.target.hasCostlyClients === true ? COSTLY_CONNECTION_COUNT : SETUP_CONNECTION_COUNT;
  const connections = Math.min(most, writes.length);
  await prepareBenchClients(store, url, writer, connections);
  const tally = new OperationCounter(OPERATION_TIMEOUT_NS);
  await performInvocations({ clock, connect, connections, signal, tally }, writes);
  const counts = tally.counts();
  unmeasured.add(counts);
  if (counts.succeeded > 0 || signal.aborted) return;
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E314',
    what: `${store.target.name} accepted none of the ${writes.length} initial writes`,
    why: `the most frequent error was: ${counts.errorKinds[0]?.kind}`,
    fix: 'check the node logs; a smaller --value-size may help',
  });
}

/** Starts the processes of a client driver, so that their start is not measured. */
export async function prepareBenchClients(
  { target }: BenchCluster,
  url: string,
  { model, readMode }: BenchOperation,
  connections: number,
): Promise<void> {
  await target.prepareClients?.(url, { model, readMode, inSessions: false }, connections);
}

/** Samples the store's responses for the bare server; undefined without HTTP requests. */
export async function captureCannedResponses(
  prepared: PrepareOptions,
): Promise<CannedResponses | undefined> {
  const { store, operations, data, signal } = prepared;
  const { requests } = store.target;
  if (requests === undefined) return undefined;
  const url = store.url(await store.findLeader());
  const answers: Record<string, string> = {};
  for (const operation of operations) {
    const draw = createOperationSampler(operation, data);
    const random = makeRandom('answers');
    for (let i = 0; i < RESPONSE_SAMPLE_COUNT && !signal.aborted; i++) {
      const request = requests.buildRequest(draw(random), operation);
      if (request === undefined) return undefined;
      const { method, path } = request;
      // A response is stored by method and path, and by method for paths that contain a key.
      const names = [`${method} ${path}`, method].filter((name) => !(name in answers));
      if (names.length === 0) continue;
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
