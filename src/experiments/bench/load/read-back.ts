import type { Invocation } from '../../../contracts/client.ts';
import { performInvocations } from './client-load.ts';
import { mayReadStale, toConnectOptions } from './generator.ts';
import { OPERATION_TIMEOUT_NS } from './ledger.ts';
import type { PrepareOptions } from './prepare.ts';
import { ReadVerifier, type WrongReads } from './read-verifier.ts';
import type { RunPlan } from '../../../plan/run-plan.ts';

const READ_BACK_KEYS_MAX = 32;
/** A store that is down would make every remaining read time out. */
const TIMEOUTS_MAX = 3;

export interface ReadBackResult {
  readonly wrongReads?: WrongReads | undefined;
  /** The error of the last read, if no read returned a result. */
  readonly error?: string | undefined;
}

/**
 * Reads a sample of the keys that the measurements have written but never read. A store that
 * discards those writes would otherwise pass.
 */
export async function readBackKeys(
  { store, operations, stream, clock, signal, unmeasured }: PrepareOptions,
  run: RunPlan,
  unwrittenKeys: readonly string[],
  insertedKeys: readonly string[],
): Promise<ReadBackResult> {
  const writer = operations.find(({ type }) => type !== 'txn' && type !== 'workload');
  const keys = [...stream.sampleUnreadKeys(READ_BACK_KEYS_MAX), ...insertedKeys];
  if (writer === undefined || keys.length === 0 || !store.target.functions.includes('read'))
    return {};
  const verifier = new ReadVerifier(stream.data, unwrittenKeys);
  const reads = keys.map((key): Invocation => ({ f: 'read', key, value: null }));
  const decided = new AbortController();
  let wrongReads: WrongReads | undefined;
  let error: string | undefined;
  let [served, timeouts] = [0, 0];
  await performInvocations(
    {
      clock,
      nodes: [await store.findLeader()],
      connect: (node) =>
        verifier.wrapClient(
          store.target.connect(store.url(node), toConnectOptions(writer)),
          mayReadStale(run, writer),
        ),
      connections: 1,
      signal: AbortSignal.any([signal, decided.signal]),
      onCompleted(completion, waitedNs) {
        if (completion.type === 'ok') {
          served++;
          return unmeasured.recordSuccess();
        }
        error = completion.error;
        unmeasured.recordError(completion.error, waitedNs);
        wrongReads = verifier.takeWrongReads();
        if (waitedNs >= OPERATION_TIMEOUT_NS / 2) timeouts++;
        if (wrongReads !== undefined || timeouts >= TIMEOUTS_MAX) decided.abort();
      },
    },
    reads.values(),
  );
  return served > 0 || wrongReads !== undefined || signal.aborted ? { wrongReads } : { error };
}
