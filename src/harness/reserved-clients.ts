import type { Completion, Invocation } from '../contracts/client.ts';
import type { NodeId } from '../contracts/names.ts';
import type { Workload } from '../contracts/workload.ts';
import { defined } from '../lib/assert.ts';
import { awaitAllSettled } from '../lib/await-all-settled.ts';
import { MILLISECOND } from '../lib/duration.ts';
import { FIRST_RESERVED_PROCESS, isReservedClient } from '../results/reserved-clients.ts';
import type { ClientRouter } from './client-router.ts';
import type { FinishedKeyTracker } from './finished-keys.ts';
import { LogicalClient } from './interpreter/logical-client.ts';
import type { ClientDependencies } from './interpreter/ports.ts';
import { isMarkerKey, type MarkerKeys } from './marker-keys.ts';
import { OldKeys } from './old-keys.ts';
import { ReadBack } from './read-back.ts';
import type { FinishedOperation } from './recorder.ts';

/** The pause of a reserved reader or writer between two operations. */
const OPERATION_INTERVAL_NS = 50 * MILLISECOND;
const POLL_INTERVAL_NS = 25 * MILLISECOND;
/** The store counts as unavailable if it has acknowledged no write for this long. */
const OUTAGE_NS_MIN = 150 * MILLISECOND;
/** The requests that a reader or writer may have in flight during an outage. */
const REQUESTS_MAX = 4;
/** Without a fault, one marker write follows this many writes of the workload. */
const WRITES_PER_MARKER = 4;

export interface ReservedClientOptions extends ClientDependencies {
  readonly workload: Workload;
  readonly keys: Pick<FinishedKeyTracker, 'holdKey'>;
  /** Undefined if the workload has no marker writes. */
  readonly markers: MarkerKeys | undefined;
  readonly router: Pick<ClientRouter, 'createReservedChooser' | 'isIsolated' | 'isPaused'>;
  /** The number of nodes that serve clients. Each gets a reader and a writer. */
  readonly nodes: number;
  /** The number of workloads in the run. Their reserved clients together send as often as one set. */
  readonly workloads: number;
  /** See `Target.hasCostlyClients`. */
  readonly hasCostlyClients: boolean;
  readonly leader: () => NodeId | undefined;
  /** Whether a fault is active or has just healed. */
  readonly isUnderFault: () => boolean;
  /** Whether a fault may have restarted a node. */
  readonly hasRestarted: () => boolean;
  /** See `NemesisRunner.clusterCrashedNs`. */
  readonly clusterCrashedNs: () => number;
}

type Urgency = 'normal' | 'outage' | 'now';

/** A reader or a writer of one node. While one request hangs, it can send others. */
class ReservedSender {
  readonly #options: ReservedClientOptions;
  readonly #clients: readonly LogicalClient[];
  readonly #idle: LogicalClient[];
  readonly #pending = new Set<Promise<void>>();
  #sentNs = -Infinity;
  #endedNs = -Infinity;

  constructor(options: ReservedClientOptions, clients: readonly LogicalClient[]) {
    this.#options = options;
    this.#clients = clients;
    this.#idle = clients.toReversed();
  }

  /**
   * @param urgency - in an `outage`, requests are spread over the client timeout, so that the first
   *   one after a failover need not wait for a hanging one
   * @param intervalNs - the pause after an operation
   */
  isDue(urgency: Urgency, intervalNs = OPERATION_INTERVAL_NS): boolean {
    const { clock, deadlineNs, workloads } = this.#options;
    if (this.#idle.length === 0) return false;
    if (urgency === 'now') return true;
    if (this.#pending.size === 0) return clock.now() - this.#endedNs >= workloads * intervalNs;
    return urgency === 'outage' && clock.now() - this.#sentNs >= deadlineNs / (REQUESTS_MAX - 1);
  }

  /** Starts an operation. `isDue` must have returned true. */
  send(
    invocation: Invocation,
    hold: Disposable | undefined,
    fail: (error: unknown) => void,
    onEnd?: (completion: Completion) => void,
  ): void {
    const { clock } = this.#options;
    const client = defined(this.#idle.pop(), 'no reserved client is idle');
    this.#sentNs = clock.now();
    const pending: Promise<void> = client
      .perform(invocation)
      .then((completion) => {
        hold?.[Symbol.dispose]();
        this.#idle.push(client);
        this.#endedNs = clock.now();
        onEnd?.(completion);
      })
      .catch(fail)
      .finally(() => this.#pending.delete(pending));
    this.#pending.add(pending);
  }

  /** Waits for the operations in flight, and closes the connections. */
  async close(): Promise<void> {
    await Promise.all(this.#pending);
    await awaitAllSettled(this.#clients.map((client) => client[Symbol.asyncDispose]()));
  }
}

/**
 * A reader and a writer for each node, in a run with faults. After a cut, the clients of the workload
 * soon all wait for responses that never come. They would neither write to the new leader in time,
 * nor see the stale reads of the old one.
 *
 * The writers write marker keys. Under a fault, the readers request the key of the latest write that
 * a connected node acknowledged, which an isolated node has not seen. After a restart, they also
 * request old marker keys, because replication may repair a node before the final reads. After a crash
 * of all nodes, they first request the keys of the last writes.
 */
export class ReservedClients {
  readonly #options: ReservedClientOptions;
  readonly #readers: readonly ReservedSender[];
  readonly #writers: readonly ReservedSender[];
  readonly #failed = new AbortController();
  /** The latest written key, which stays open for the readers. */
  #latest: { readonly key: string; readonly hold: Disposable } | undefined;
  readonly #old: OldKeys;
  /** Undefined if no operation leaves a key unchanged. */
  readonly #readBack: ReadBack | undefined;
  /** The readers whose next request is for an old key. */
  readonly #atOldKey = new Set<ReservedSender>();
  #acknowledgedNs = -Infinity;
  #unmarkedWrites = 0;
  #nextWriter = 0;
  #isRunning = false;

  constructor(options: ReservedClientOptions) {
    this.#options = options;
    const { nodes, router, hasCostlyClients } = options;
    const chooseNode = router.createReservedChooser();
    const size = hasCostlyClients ? 1 : REQUESTS_MAX;
    const createSenders = (firstId: number): readonly ReservedSender[] =>
      Array.from({ length: nodes }, (_, node) => {
        const clients = Array.from({ length: size }, (_unused, i) => {
          const process = FIRST_RESERVED_PROCESS + firstId + 2 * nodes * i + node;
          return new LogicalClient(
            options,
            (one) => chooseNode(node, one),
            process,
            2 * nodes * size,
          );
        });
        return new ReservedSender(options, clients);
      });
    this.#old = new OldKeys(options.keys);
    const canRead = this.#findRead('k0') !== undefined;
    this.#readBack = canRead ? new ReadBack(options.keys, options.clusterCrashedNs) : undefined;
    this.#readers = createSenders(0);
    this.#writers = createSenders(nodes);
  }

  /** Whether the last writes before a crash of all nodes have yet to be read. */
  get isReadingBack(): boolean {
    return this.#isRunning && this.#readBack?.isPending === true;
  }

  /** Must be called while the write still holds its key open. */
  recordAcknowledgedWrite(write: FinishedOperation): void {
    const { keys, router, isUnderFault } = this.#options;
    const { process, node, invocation, completion, completedNs } = write;
    if (!isReservedClient(process)) this.#unmarkedWrites++;
    if (!this.#isRunning || router.isIsolated(node) || router.isIsolated(completion.servedBy))
      return;
    const isAfterOutage = completedNs - this.#acknowledgedNs >= OUTAGE_NS_MIN;
    this.#acknowledgedNs = completedNs;
    const { key } = invocation;
    const hold = key === undefined ? undefined : keys.holdKey(key);
    if (key === undefined || hold === undefined) return;
    this.#latest?.hold[Symbol.dispose]();
    this.#latest = { key, hold };
    if (isMarkerKey(key)) this.#old.add(key);
    this.#readBack?.recordWrite(key, write.invokedNs);
    this.#readLastWrites();
    // The lease of a deposed leader may end a moment after its successor's first write.
    if (isAfterOutage && isUnderFault()) this.#read('now');
  }

  /** Runs until `signal` aborts, and waits for the operations in flight. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, leader, isUnderFault } = this.#options;
    const stop = AbortSignal.any([signal, this.#failed.signal]);
    let lastLeader = leader();
    this.#isRunning = true;
    try {
      for (;;) {
        await clock.sleep(POLL_INTERVAL_NS, stop);
        if (stop.aborted) break;
        const current = leader() ?? lastLeader;
        const isOutage = clock.now() - this.#acknowledgedNs >= OUTAGE_NS_MIN;
        const urgency = current !== lastLeader ? 'now' : isOutage ? 'outage' : 'normal';
        lastLeader = current;
        this.#readLastWrites();
        if (isUnderFault()) {
          this.#read(urgency);
          for (const writer of this.#writers) this.#write(writer, urgency);
        } else this.#writeShare();
      }
    } finally {
      this.#isRunning = false;
      this.#latest?.hold[Symbol.dispose]();
      this.#old[Symbol.dispose]();
      this.#readBack?.[Symbol.dispose]();
      await awaitAllSettled([...this.#readers, ...this.#writers].map((one) => one.close()));
    }
    if (this.#failed.signal.aborted) throw this.#failed.signal.reason;
  }

  #read(urgency: Urgency): void {
    const { keys, router, hasRestarted } = this.#options;
    const latest = this.#latest?.key;
    if (latest === undefined || router.isPaused) return;
    const readsOldKeys = hasRestarted() && urgency === 'normal' && !this.#old.isEmpty;
    // The latest key gets as many reads as without the old ones.
    const intervalNs = OPERATION_INTERVAL_NS / (readsOldKeys ? 2 : 1);
    for (const reader of this.#readers.filter((one) => one.isDue(urgency, intervalNs))) {
      const isAtOldKey = this.#atOldKey.delete(reader);
      if (!isAtOldKey) this.#atOldKey.add(reader);
      const key = (readsOldKeys && isAtOldKey ? this.#old.next() : undefined) ?? latest;
      const read = this.#findRead(key);
      if (read !== undefined) reader.send(read, keys.holdKey(key), this.#fail);
    }
  }

  /** A failed read is repeated at the next poll or write, so that a node that is down gets few. */
  #readLastWrites(): void {
    const { keys, router } = this.#options;
    if (!this.isReadingBack || router.isPaused) return;
    for (const reader of this.#readers) {
      const key = reader.isDue('now') ? this.#readBack?.take() : undefined;
      const read = key === undefined ? undefined : this.#findRead(key);
      if (key === undefined || read === undefined) continue;
      reader.send(read, keys.holdKey(key), this.#fail, ({ type }) => {
        this.#readBack?.recordRead(key, type === 'ok');
        if (type === 'ok') this.#readLastWrites();
      });
    }
  }

  /** A queue or a lock has no operation that leaves it unchanged. */
  #findRead(key: string): Invocation | undefined {
    const { workload } = this.#options;
    return workload.finalReadsFor(key).find(({ f }) => !workload.mutations.includes(f));
  }

  #writeShare(): void {
    if (this.#unmarkedWrites < WRITES_PER_MARKER) return;
    const writer = this.#writers[this.#nextWriter++ % this.#writers.length];
    if (writer !== undefined) this.#write(writer, 'normal');
  }

  #write(writer: ReservedSender, urgency: Urgency): void {
    const { markers, router } = this.#options;
    if (markers === undefined || router.isPaused || !writer.isDue(urgency)) return;
    this.#unmarkedWrites = 0;
    writer.send(markers.draw(), undefined, this.#fail);
  }

  readonly #fail = (error: unknown): void => this.#failed.abort(error);
}
