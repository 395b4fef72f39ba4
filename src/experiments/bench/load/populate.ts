import {
  type OperationCounts,
  OperationCounter,
} from '../../../analysis/statistics/operation-counts.ts';
import type { Completion, Invocation } from '../../../contracts/client.ts';
import { SECOND } from '../../../lib/duration.ts';
import { UserError } from '../../../lib/user-error.ts';
import { performInvocations } from './client-load.ts';
import { toConnectOptions } from './generator.ts';
import { OPERATION_TIMEOUT_NS } from './ledger.ts';
import type { PrepareOptions } from './prepare.ts';

/** The initial write of every key. */
export interface LoadPhase extends OperationCounts {
  readonly seconds: number;
}

export const SETUP_CONNECTION_COUNT = 32;
const COSTLY_CONNECTION_COUNT = 4;
/** The load phase gives up after this many errors in a row, since it may have millions of keys. */
const CONSECUTIVE_ERRORS_MAX = 1000;
const PROGRESS_INTERVAL_NS = 10 * SECOND;

/**
 * Writes every key once, so that reads find a value.
 *
 * @param unwrittenKeys - receives the keys whose write was not acknowledged
 * @returns null for transactions and custom workloads, which write their own keys
 * @throws UserError (`infrastructure`, GONG-E314) if the store accepts no writes, or stops doing so
 */
export async function populateKeys(
  prepared: PrepareOptions,
  log: (text: string) => void,
  unwrittenKeys: string[],
): Promise<LoadPhase | null> {
  const { store, operations, stream, clock, signal, unmeasured, guard } = prepared;
  const writer = operations.find(({ type }) => type !== 'txn' && type !== 'workload');
  if (writer === undefined) return null;
  const keys = stream.countInitialWrites();
  const { valueBytes } = stream.data;
  guard?.requireSpace(keys * valueBytes, 'a load phase');
  if (guard?.sign !== undefined) return null;
  log(`writing ${keys} keys\n`);
  const leader = await store.findLeader();
  const options = toConnectOptions(writer);
  const most =
    store.target.hasCostlyClients === true ? COSTLY_CONNECTION_COUNT : SETUP_CONNECTION_COUNT;
  const connections = Math.min(most, keys);
  await store.target.prepareClients?.(store.url(leader), options, connections);
  const tally = new OperationCounter(OPERATION_TIMEOUT_NS);
  const refused = new AbortController();
  const beganNs = clock.now();
  let [consecutiveErrors, loggedNs] = [0, beganNs];
  const onCompleted = (
    completion: Completion,
    waitedNs: number,
    { key = '' }: Invocation,
  ): void => {
    if (completion.type === 'ok') tally.recordSuccess();
    else tally.recordError(completion.error, waitedNs);
    if (completion.type !== 'ok') {
      unwrittenKeys.push(key);
      guard?.noticeError(completion.error);
    }
    consecutiveErrors = completion.type === 'ok' ? 0 : consecutiveErrors + 1;
    if (consecutiveErrors >= CONSECUTIVE_ERRORS_MAX) refused.abort();
    if (clock.now() - loggedNs < PROGRESS_INTERVAL_NS) return;
    loggedNs = clock.now();
    log(`  ${tally.counts().succeeded} of ${keys} keys are written\n`);
  };
  await performInvocations(
    {
      clock,
      nodes: [leader],
      connect: (node) => store.target.connect(store.url(node), options),
      connections,
      signal: AbortSignal.any([signal, refused.signal]),
      onCompleted,
    },
    takeWhile(stream.initialWrites(), () => guard?.admitWrite(valueBytes, true) !== false),
  );
  const counts = tally.counts();
  unmeasured.add(counts);
  if (signal.aborted || (counts.succeeded > 0 && !refused.signal.aborted))
    return { seconds: (clock.now() - beganNs) / SECOND, ...counts };
  const accepted = counts.succeeded === 0 ? 'none' : `only ${counts.succeeded}`;
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E314',
    what: `${store.target.name} accepted ${accepted} of the ${keys} initial writes`,
    why: `the most frequent error was: ${counts.errorKinds[0]?.kind}`,
    fix: 'check the node logs; fewer --keys or a smaller --value-size may help',
  });
}

function* takeWhile<T>(items: Iterable<T>, holds: () => boolean): Generator<T, void> {
  for (const item of items) {
    if (!holds()) return;
    yield item;
  }
}
