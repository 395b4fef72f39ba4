import {
  type OperationCounts,
  OperationCounter,
} from '../../../analysis/statistics/operation-counts.ts';
import { type BatchEntry, WRITE_BATCH } from '../../../contracts/batch.ts';
import type { Completion, Invocation } from '../../../contracts/client.ts';
import type { NodeId } from '../../../contracts/names.ts';
import type { ConnectOptions, Target } from '../../../contracts/target.ts';
import { SECOND } from '../../../lib/duration.ts';
import { escapeToOneLine } from '../../../lib/one-line.ts';
import { errorMessage } from '../../../lib/text.ts';
import { UserError } from '../../../lib/user-error.ts';
import { performInvocations } from './client-load.ts';
import { toConnectOptions } from './generator.ts';
import { OPERATION_TIMEOUT_NS } from './ledger.ts';
import type { PrepareOptions } from './prepare.ts';
import { BATCH_BYTES_MAX, WriteBatcher } from './write-batcher.ts';

/** The initial write of every key. */
export interface LoadPhase extends OperationCounts {
  readonly seconds: number;
}

export const SETUP_CONNECTION_COUNT = 32;
const COSTLY_CONNECTION_COUNT = 4;
const BATCH_CONNECTION_COUNT = 8;
/** A planner that knows a table to be tiny stops using its index, so that each read locks the whole table. */
const FINISHED_KEYS_MIN = 1000;
/** The load phase gives up after this many errors in a row, since it may have millions of keys. */
const CONSECUTIVE_ERRORS_MAX = 1000;
const PROGRESS_INTERVAL_NS = 5 * SECOND;

/**
 * Writes every key, in batches if the target has them, so that reads find a value.
 *
 * @param unwrittenKeys - receives the keys whose write was not acknowledged
 * @returns null for transactions and custom workloads, which write their own keys, and for an own load
 * @throws UserError (`infrastructure`, GONG-E314) if the store accepts no writes, or stops doing so
 */
export async function populateKeys(
  prepared: PrepareOptions,
  log: (text: string) => void,
  unwrittenKeys: string[],
): Promise<LoadPhase | null> {
  const { store, operations, stream, clock, signal, unmeasured, guard } = prepared;
  const writer = operations.find(({ type }) => !['txn', 'workload', 'own'].includes(type));
  if (writer === undefined) return null;
  const keys = stream.countInitialWrites();
  const { valueBytes } = stream.data;
  guard?.requireSpace(keys * valueBytes, 'a load phase');
  if (guard?.sign !== undefined) return null;
  log(`writing ${keys} keys\n`);
  const leader = await store.findLeader();
  const beganNs = clock.now();
  const options = toConnectOptions(writer);
  const { counts, isRefused } = await writeKeys(prepared, { leader, options, log, unwrittenKeys });
  unmeasured.add(counts);
  if (!signal.aborted && (counts.succeeded === 0 || isRefused)) {
    const accepted = counts.succeeded === 0 ? 'none' : `only ${counts.succeeded}`;
    throw new UserError({
      kind: 'infrastructure',
      code: 'GONG-E314',
      what: `${store.target.name} accepted ${accepted} of the ${keys} initial writes`,
      why: `the most frequent error was: ${counts.errorKinds[0]?.kind}`,
      fix: 'check the node logs; fewer --keys or a smaller --value-size may help',
    });
  }

  if (!signal.aborted && keys >= FINISHED_KEYS_MIN) {
    await store.target.batchLoading?.finish?.(store.url(leader), signal).catch((error: unknown) => {
      if (signal.aborted) return;
      const why = escapeToOneLine(errorMessage(error));
      log(
        `warning: the store did not analyze the new keys, so its query plans may be poor: ${why}\n`,
      );
    });
  }
  return { seconds: (clock.now() - beganNs) / SECOND, ...counts };
}

interface WriteKeysOptions {
  readonly leader: NodeId;
  readonly options: ConnectOptions;
  readonly log: (text: string) => void;
  readonly unwrittenKeys: string[];
}

/** Counts keys, not requests. A key counts as an error only if its single write has failed. */
async function writeKeys(
  { store, stream, clock, signal, guard }: PrepareOptions,
  { leader, options, log, unwrittenKeys }: WriteKeysOptions,
): Promise<{ readonly counts: OperationCounts; readonly isRefused: boolean }> {
  const { target } = store;
  const keys = stream.countInitialWrites();
  const fitsBatches = 2 * stream.data.valueBytes <= BATCH_BYTES_MAX;
  const keysMax = fitsBatches ? (target.batchLoading?.keysMax ?? 1) : 1;
  const batcher = new WriteBatcher(stream.initialWrites(), keysMax, guard);
  const tally = new OperationCounter(OPERATION_TIMEOUT_NS);
  const refused = new AbortController();
  const stopped = AbortSignal.any([signal, refused.signal]);
  let [consecutiveErrors, loggedNs] = [0, clock.now()];
  const onCompleted = (completion: Completion, waitedNs: number, sent: Invocation): void => {
    const batch = sent.f === WRITE_BATCH ? (sent.value as readonly BatchEntry[]) : undefined;
    if (completion.type !== 'ok') guard?.noticeError(completion.error);
    if (completion.type === 'ok') tally.add({ succeeded: batch?.length ?? 1, errorKinds: [] });
    else if (batch === undefined) {
      tally.recordError(completion.error, waitedNs);
      unwrittenKeys.push(sent.key ?? '');
    } else if (!stopped.aborted) {
      if (batcher.keysMax === keysMax)
        log(`  a batch failed, so smaller ones follow: ${escapeToOneLine(completion.error)}\n`);
      batcher.retry(batch);
    }
    consecutiveErrors = completion.type === 'ok' ? 0 : consecutiveErrors + 1;
    if (consecutiveErrors >= CONSECUTIVE_ERRORS_MAX) refused.abort();
    if (clock.now() - loggedNs < PROGRESS_INTERVAL_NS) return;
    loggedNs = clock.now();
    log(`  ${tally.counts().succeeded} of ${keys} keys are written\n`);
  };
  const connect = (node: NodeId) => target.connect(store.url(node), options);
  while (!stopped.aborted && batcher.hasMore()) {
    const connections = countConnections(target, batcher.keysMax, keys);
    await target.prepareClients?.(store.url(leader), options, connections);
    const clients = { clock, nodes: [leader], connect, connections, signal: stopped, onCompleted };
    await performInvocations(clients, batcher.takeRound());
    await guard?.renewal;
  }
  return { counts: tally.counts(), isRefused: refused.signal.aborted };
}

function countConnections(target: Target, batchKeys: number, keys: number): number {
  if (target.hasCostlyClients === true) return Math.min(COSTLY_CONNECTION_COUNT, keys);
  return Math.min(batchKeys > 1 ? BATCH_CONNECTION_COUNT : SETUP_CONNECTION_COUNT, keys);
}
