import type { Invocation } from '../contracts/client.ts';
import type { NodeId } from '../contracts/names.ts';
import type { Workload } from '../contracts/workload.ts';
import { awaitAllSettled } from '../lib/await-all-settled.ts';
import { MILLISECOND } from '../lib/duration.ts';
import { FIRST_RESERVED_PROCESS } from '../results/reserved-readers.ts';
import type { FinishedKeyTracker } from './finished-keys.ts';
import { LogicalClient } from './interpreter/logical-client.ts';
import type { ClientDependencies } from './interpreter/ports.ts';

const READ_INTERVAL_NS = 50 * MILLISECOND;

export interface ReservedReaderOptions extends ClientDependencies {
  readonly workload: Workload;
  readonly keys: Pick<FinishedKeyTracker, 'holdKey'>;
  /** The number of readers: one for each node that serves clients. */
  readonly count: number;
  readonly chooseNode: (reader: number, invocation: Invocation) => NodeId;
  /** Whether a fault is active or has just healed. */
  readonly isUnderFault: () => boolean;
}

/**
 * Clients that only read, and only under faults. The ordinary clients of a deposed leader soon all
 * wait for writes, and would never see its stale reads.
 *
 * Each read requests the key of the latest acknowledged write, which a stale node has not seen.
 */
export class ReservedReaders {
  readonly #options: ReservedReaderOptions;
  #lastWrittenKey: string | undefined;

  constructor(options: ReservedReaderOptions) {
    this.#options = options;
  }

  recordAcknowledgedWrite(key: string | undefined): void {
    this.#lastWrittenKey = key;
  }

  /** Reads until `signal` aborts, and waits for the reads in flight. */
  async run(signal: AbortSignal): Promise<void> {
    const { count } = this.#options;
    await awaitAllSettled(Array.from({ length: count }, (_, i) => this.#runReader(i, signal)));
  }

  async #runReader(reader: number, signal: AbortSignal): Promise<void> {
    const options = this.#options;
    const { clock, workload, keys, count, chooseNode, isUnderFault } = options;
    const process = FIRST_RESERVED_PROCESS + reader;
    await using client = new LogicalClient(options, (op) => chooseNode(reader, op), process, count);
    for (;;) {
      await clock.sleep(READ_INTERVAL_NS, signal);
      if (signal.aborted) return;
      const key = this.#lastWrittenKey;
      if (key === undefined || !isUnderFault()) continue;
      // A queue or a lock has no operation that leaves it unchanged.
      const read = workload.finalReadsFor(key).find(({ f }) => !workload.mutations.includes(f));
      if (read === undefined) continue;
      using held = keys.holdKey(key);
      if (held !== undefined) await client.perform(read);
    }
  }
}
