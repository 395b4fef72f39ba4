import type { NodeId } from '../contracts/names.ts';
import type { Workload } from '../contracts/workload.ts';
import { awaitAllSettled } from '../lib/await-all-settled.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import type { CatchUpRecord } from '../results/catch-up.ts';
import { LogicalClient } from './interpreter/logical-client.ts';
import type { ClientDependencies } from './interpreter/ports.ts';
import type { LagTracker, MissedWrite } from './lag-tracker.ts';

/** The wait for a node that is behind, unless a limit on the maximum staleness determines it. */
export const CATCH_UP_WAIT_NS: number = 30 * SECOND;
/**
 * A node is current after this many fresh reads in a row, each on a new connection. They miss one of
 * three replicas behind a load balancer with a probability of 1 in 16,000.
 */
const CONFIRMATIONS = 24;
/** A node that has hidden a stale replica behind a series of fresh reads needs a longer series. */
const [CONFIRMATIONS_PER_FRESH_READ, CONFIRMATIONS_MAX] = [8, 1000];
const CONFIRMATION_INTERVAL_NS = 60 * MILLISECOND;
const POLL_INTERVAL_NS = 12 * MILLISECOND;
const CONSECUTIVE_ERRORS_MAX = 5;

export interface CatchUpOptions extends ClientDependencies {
  readonly lag: LagTracker;
  readonly workload: Pick<Workload, 'finalReadsFor'>;
  readonly nodes: readonly NodeId[];
  /** Whether the promise allows the node to miss a write that the store still has. */
  readonly mayLag: (node: NodeId) => boolean;
  /** False if a new connection would start a process. */
  readonly renewsConnections: boolean;
  /** How long after the last write a node may be behind. A node that still advances gets longer. */
  readonly waitNs: number;
  readonly firstProcess: number;
  readonly signal: AbortSignal;
}

/**
 * Reads from each node until it is current or the wait has passed. Without these reads, the
 * staleness of a node that has stopped would be limited only by the length of the run.
 */
export async function awaitCatchUp(options: CatchUpOptions): Promise<CatchUpRecord> {
  const { lag, nodes, clock, firstProcess, mayLag } = options;
  const lastWriteNs = lag.findLastConfirmationNs() ?? clock.now();
  await using owned = new AsyncDisposableStack();
  const readers = nodes.map((node, i) => {
    const client = new LogicalClient(options, () => node, firstProcess + i, nodes.length);
    return new NodeReader(node, owned.use(client), options);
  });
  await awaitAllSettled(readers.map((one) => one.pollUntilCurrent(lastWriteNs)));
  const { newestReadNs } = lag;
  const listKeys = (node: NodeId): readonly string[] =>
    lag.listMissedWrites(node).map(({ key }) => key);
  await awaitAllSettled(readers.map((one) => one.readKeys(listKeys(one.node))));
  // These reads show that the other nodes still have the writes.
  const staleKeys = [...new Set(nodes.flatMap(listKeys))];
  const current = readers.filter(({ node }) => listKeys(node).length === 0);
  const missed = nodes.map((node) => lag.listMissedWrites(node));
  await awaitAllSettled(current.map((one) => one.readKeys(staleKeys)));
  const missedByAll = missed
    .flat()
    .filter(({ key }) => missed.every((ofNode) => ofNode.some((one) => one.key === key)));
  // The newest of the writes that the nodes miss first is the oldest one that no node has.
  const nowhere = Map.groupBy(missedByAll, ({ key }) => key)
    .values()
    .map((writes) => Math.max(...writes.map(({ invokedNs }) => invokedNs)));
  const behind = readers.flatMap(({ node, overdue }, i) =>
    [overdue ?? [], missed[i] ?? []].flat().map(({ redirectedTo }) => redirectedTo ?? node),
  );
  return {
    waitedNs: clock.now() - lastWriteNs,
    behind: [...new Set(behind)],
    // A store that has returned a write or a later one, and then misses it everywhere, has lost it.
    isStoreBehind:
      missedByAll.length > 0 && nodes.every(mayLag) && nowhere.every((ns) => ns > newestReadNs),
  };
}

class NodeReader {
  readonly node: NodeId;
  /** The write that the node missed when the wait had passed. One fresh read does not refute that. */
  overdue: MissedWrite | undefined;
  readonly #client: LogicalClient;
  readonly #options: CatchUpOptions;
  #errors = 0;

  constructor(node: NodeId, client: LogicalClient, options: CatchUpOptions) {
    this.node = node;
    this.#client = client;
    this.#options = options;
  }

  /** The read of the oldest missed write has the greatest age, so the other keys can wait. */
  async pollUntilCurrent(lastWriteNs: number): Promise<void> {
    const { clock, signal, waitNs, lag } = this.#options;
    const latestNs = lastWriteNs + Math.max(waitNs, CATCH_UP_WAIT_NS);
    let [deadlineNs, confirmations] = [lastWriteNs + waitNs, 0];
    let before: MissedWrite | undefined;
    while (!signal.aborted) {
      const [oldest] = lag.listMissedWrites(this.node);
      if (oldest === undefined) {
        const key = lag.newestWrite?.key;
        const isDone = confirmations >= this.#countConfirmations();
        if (key === undefined || isDone || this.#errors >= CONSECUTIVE_ERRORS_MAX) return;
        if (await this.#confirm(key, confirmations)) confirmations++;
        continue;
      }
      if (oldest.confirmedNs > (before?.confirmedNs ?? Infinity))
        deadlineNs = Math.min(clock.now() + waitNs, latestNs);
      if (clock.now() > deadlineNs) {
        this.overdue = oldest;
        return;
      }
      if (oldest.key === before?.key) await clock.sleep(POLL_INTERVAL_NS, signal);
      [before, confirmations] = [oldest, 0];
      // The connection stays, because it leads to the replica that is behind.
      await this.#read(oldest.key);
    }
  }

  #countConfirmations(): number {
    const { lag, renewsConnections } = this.#options;
    const ofSeries = CONFIRMATIONS_PER_FRESH_READ * lag.findFreshSeriesMax(this.node);
    return Math.max(renewsConnections ? CONFIRMATIONS : 0, Math.min(ofSeries, CONFIRMATIONS_MAX));
  }

  /** The further confirmations follow faster, but open connections at the same rate. */
  async #confirm(key: string, done: number): Promise<boolean> {
    const { clock, signal, renewsConnections } = this.#options;
    const intervalNs = done < CONFIRMATIONS ? CONFIRMATION_INTERVAL_NS : POLL_INTERVAL_NS;
    if (done > 0) await clock.sleep(intervalNs, signal);
    if (renewsConnections && done % (CONFIRMATION_INTERVAL_NS / intervalNs) === 0)
      await this.#client[Symbol.asyncDispose]();
    return this.#read(key);
  }

  async readKeys(keys: readonly string[]): Promise<void> {
    for (const key of keys) {
      if (this.#options.signal.aborted || this.#errors >= CONSECUTIVE_ERRORS_MAX) return;
      await this.#read(key);
    }
  }

  async #read(key: string): Promise<boolean> {
    const { workload, clock, pauseAfterFailNs, signal } = this.#options;
    for (const read of workload.finalReadsFor(key)) {
      const { type } = await this.#client.perform(read);
      this.#errors = type === 'ok' ? 0 : this.#errors + 1;
    }
    if (this.#errors > 0) await clock.sleep(pauseAfterFailNs, signal);
    return this.#errors === 0;
  }
}
