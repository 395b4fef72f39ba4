import type { HistoryEvent } from '../../../checker/index.ts';
import { workloads } from '../../../workloads/index.ts';
import type { Invocation } from '../../contracts/client.ts';
import { assert, defined } from '../../lib/assert.ts';
import { makeRandom } from '../../lib/prng.ts';
import { toStoreCall, responseToCompletion } from '../../raft/client/calls.ts';
import { type Session, TransactionalStore } from '../../targets/planted/store.ts';
import { PLANTED_STORES } from '../../targets/planted/stores.ts';

const CLIENT_COUNT = 8;
const TRANSACTIONS_PER_CLIENT = 60;

/** Runs a workload on a planted store in this process. The seed alone decides how steps interleave. */
export async function recordPlantedBugHistory(run: {
  readonly store: string;
  readonly workload: string;
  readonly seed?: string;
}): Promise<readonly HistoryEvent[]> {
  const random = makeRandom(run.seed ?? '1');
  const workload = defined(workloads.get(run.workload), 'the workload is unknown');
  const { rules } = defined(PLANTED_STORES.get(run.store), 'the planted store is unknown');
  const store = new TransactionalStore(rules, random, async () => {
    for (let turns = random.integer(1, 20); turns > 0; turns--) await Promise.resolve();
  });
  const generator = workload.generator(
    { keyOps: 200, concurrency: CLIENT_COUNT, values: undefined },
    random,
  );
  const events: HistoryEvent[] = [];
  const perform = async (
    process: number,
    invocation: Invocation,
    session: Session,
  ): Promise<void> => {
    const stamped = () => ({ index: events.length, time: events.length, process, ...invocation });
    const call = toStoreCall(workload.model, invocation);
    assert(
      call?.type === 'command' && call.command.type === 'txn',
      'the operation is not a transaction',
    );
    events.push({ ...stamped(), type: 'invoke' });
    const result = await store.runTransaction(call.command, session);
    const completion =
      result === undefined
        ? ({ type: 'fail', error: 'aborted' } as const)
        : responseToCompletion(workload.model, invocation, { ...result, served: {} });
    events.push({ ...stamped(), ...completion });
    generator.onCompletion?.(process, invocation, completion);
  };
  const clients = Array.from({ length: CLIENT_COUNT }, async (_, client) => {
    const session = { revision: 0 };
    for (let i = 0; i < TRANSACTIONS_PER_CLIENT; i++) {
      const draw = generator.next({ process: client, client, nowNs: events.length });
      if (draw.type === 'invoke') await perform(client, draw.invocation, session);
    }
  });
  await Promise.all(clients);
  for (const read of generator.finalReads()) await perform(CLIENT_COUNT, read, { revision: 0 });
  return events;
}

/** Formats events as the content of a `history.jsonl`. */
export function formatJsonLines(events: readonly HistoryEvent[]): string {
  return events.map((event) => `${JSON.stringify(event)}\n`).join('');
}
