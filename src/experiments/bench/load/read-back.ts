import type { Invocation } from '../../../contracts/client.ts';
import type { RunConfig } from '../../run/options.ts';
import { performInvocations } from './client-load.ts';
import { mayReadStale, toConnectOptions } from './generator.ts';
import { OPERATION_TIMEOUT_NS } from './ledger.ts';
import type { PrepareOptions } from './prepare.ts';
import { ReadVerifier, type WrongReads } from './read-verifier.ts';

const READ_BACK_KEYS_MAX = 32;

/**
 * Reads a sample of the keys that the measurements have written but never read. A store that
 * discards those writes would otherwise pass.
 */
export async function readBackKeys(
  { store, operations, stream, clock, signal, unmeasured }: PrepareOptions,
  run: RunConfig,
  unwrittenKeys: readonly string[],
): Promise<WrongReads | undefined> {
  const writer = operations.find(({ type }) => type !== 'txn' && type !== 'workload');
  const keys = stream.sampleUnreadKeys(READ_BACK_KEYS_MAX);
  if (writer === undefined || keys.length === 0 || !store.target.functions.includes('read'))
    return undefined;
  const verifier = new ReadVerifier(stream.data.valueBytes, unwrittenKeys);
  const reads = keys.map((key): Invocation => ({ f: 'read', key, value: null }));
  const decided = new AbortController();
  let wrongReads: WrongReads | undefined;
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
        if (completion.type === 'ok') return unmeasured.recordSuccess();
        unmeasured.recordError(completion.error, waitedNs);
        wrongReads = verifier.takeWrongReads();
        // A store that is down would make every remaining read time out.
        if (wrongReads !== undefined || waitedNs >= OPERATION_TIMEOUT_NS / 2) decided.abort();
      },
    },
    reads.values(),
  );
  return wrongReads;
}
