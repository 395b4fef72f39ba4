import { defined } from '../../../lib/assert.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { makeRandom } from '../../../lib/prng.ts';
import { makeConfiguration } from '../../core/configuration.ts';
import type { CoreConfig } from '../../core/core-config.ts';
import { PAPER_RULES, type RaftSafetyRules } from '../../core/rules.ts';
import { TEST_CORE_SETTINGS } from '../../core/testing/network.ts';
import { nodeId, type NodeId } from '../../core/types.ts';
import { Driver, type DriverOptions } from '../driver.ts';
import type { DriverObserver, Scheduler } from '../ports.ts';
import type { StoreResponse, Request } from '../requests.ts';
import type { SnapshotSettings } from '../snapshots.ts';
import type { FsyncMode } from '../wal.ts';
import { MemoryDisk } from './memory-disk.ts';

/** Driver tests replicate larger batches than core tests. */
export const DRIVER_TEST_CORE_SETTINGS: typeof TEST_CORE_SETTINGS = {
  ...TEST_CORE_SETTINGS,
  maxEntriesPerAppend: 64,
  maxBytesPerAppend: 1_000_000,
  maxInflightAppends: 16,
};

interface Timer {
  readonly atNs: number;
  readonly run: () => void;
}

export interface TestDriverClusterOptions {
  readonly rules?: RaftSafetyRules;
  readonly config?: Partial<CoreConfig>;
  readonly segmentBytesMax?: number;
  readonly snapshots?: SnapshotSettings;
  readonly requestTimeoutNs?: number;
  readonly observer?: (id: NodeId) => DriverObserver;
  readonly driver?: Pick<DriverOptions, 'batchDelayNs' | 'followers' | 'onRejected'>;
}

/** A cluster of drivers whose simulated clock jumps to the next timer. Messages have no delay. */
export class TestDriverCluster {
  nowNs = 0;
  readonly disks: Map<NodeId, MemoryDisk> = new Map();
  readonly drivers: Map<NodeId, Driver> = new Map();
  readonly fatal: unknown[] = [];
  /** Decides whether a message is delivered. */
  isOpen: (from: NodeId, to: NodeId) => boolean = () => true;
  /** Decides whether a connection exists. Without one, `send` returns false. */
  isConnected: (from: NodeId, to: NodeId) => boolean = () => true;
  /** Observes every message that is sent. */
  tap: (from: NodeId, to: NodeId, bytes: Uint8Array) => void = () => {};
  /** Schedules a message by calling `arrive` now, later, twice or never. */
  route: (from: NodeId, to: NodeId, bytes: Uint8Array, arrive: () => void) => void = (
    _from,
    _to,
    _bytes,
    arrive,
  ) => void this.#tasks.push(arrive);
  sent = 0;
  readonly ids: readonly NodeId[];
  readonly #fsync: FsyncMode;
  readonly #options: TestDriverClusterOptions;
  #incarnations = 0;
  #tasks: (() => void)[] = [];
  readonly #timers = new Map<NodeId, Timer>();
  readonly #events = new Set<Timer>();

  constructor(size: number, fsync: FsyncMode = 'always', options: TestDriverClusterOptions = {}) {
    this.#options = options;
    this.ids = Array.from({ length: size }, (_, i) => nodeId(`n${i + 1}`));
    this.#fsync = fsync;
    for (const id of this.ids) this.disks.set(id, new MemoryDisk());
  }

  async startAll(): Promise<void> {
    for (const id of this.ids) await this.start(id);
  }

  async start(id: NodeId): Promise<void> {
    const { driver } = await Driver.start({
      config: {
        ...DRIVER_TEST_CORE_SETTINGS,
        id,
        configuration: makeConfiguration(this.ids),
        leaseDriftPpm: 10_000,
        catchUpTimeoutNs: 10_000 * MILLISECOND,
        ...this.#options.config,
      },
      clusterId: 'test',
      fsync: this.#fsync,
      fsyncIntervalNs: 100 * MILLISECOND,
      requestTimeoutNs: this.#options.requestTimeoutNs ?? 1000 * MILLISECOND,
      changeTimeoutNs: 20_000 * MILLISECOND,
      rules: this.#options.rules ?? PAPER_RULES,
      random: makeRandom(`${id}/${this.#incarnations++}`),
      disk: defined(this.disks.get(id), 'every node must have a disk'),
      network: { send: (to, bytes) => this.#send(id, to, bytes) },
      scheduler: this.#createScheduler(id),
      onFatal: (error) => this.fatal.push(error),
      ...this.#options.driver,
      observer: this.#options.observer?.(id),
      snapshots: this.#options.snapshots,
      segmentBytesMax: this.#options.segmentBytesMax,
    });
    this.drivers.set(id, driver);
  }

  /** Stops the node and drops its unsynced data, except what `survives` returns. */
  crash(id: NodeId, survives?: (unsynced: Uint8Array) => Uint8Array): void {
    this.driver(id).stop();
    this.drivers.delete(id);
    this.#timers.delete(id);
    const disk = defined(this.disks.get(id), 'every node must have a disk');
    this.disks.set(id, disk.afterCrash(survives));
  }

  driver(id: NodeId): Driver {
    return defined(this.drivers.get(id), `${id} is down`);
  }

  get leader(): NodeId | undefined {
    const leaders = [...this.drivers.values()]
      .map((driver) => driver.status())
      .filter((status) => status.role === 'leader');
    return leaders.toSorted((a, b) => b.term - a.term)[0]?.id;
  }

  async runUntilElected(): Promise<NodeId> {
    await this.runUntil(() => this.leader !== undefined);
    // Wait until every node has applied the term's first entry.
    await this.runUntil(() =>
      [...this.drivers.values()].every((driver) => driver.status().lastApplied > 0),
    );
    return defined(this.leader, 'a leader must have been elected');
  }

  /** Submits a request and returns its response, or undefined after `limitNs` of simulated time. */
  async request(
    id: NodeId,
    request: Request,
    limitNs: number = 5000 * MILLISECOND,
  ): Promise<StoreResponse | undefined> {
    const answers: StoreResponse[] = [];
    this.driver(id).submitClientRequest(request, (answer) => answers.push(answer));
    const until = this.nowNs + limitNs;
    await this.runUntil(() => answers.length > 0 || this.nowNs > until);
    return answers[0];
  }

  async runUntil(isDone: () => boolean): Promise<void> {
    for (let round = 0; round < 100_000; round++) {
      const tasks = this.#tasks;
      this.#tasks = [];
      for (const task of tasks) task();
      // The in-memory disks complete their operations in microtasks.
      await new Promise(setImmediate);
      if (this.#tasks.length > 0) continue;
      if (isDone()) return;
      const next = this.#takeEarliestTimer();
      if (next === undefined)
        throw new Error('the condition cannot become true: no timer is pending');
      this.nowNs = Math.max(this.nowNs, next.atNs);
      next.run();
    }
    throw new Error('the condition did not hold within 100,000 rounds');
  }

  /** Calls `run` after `ns` of simulated time. */
  scheduleAfter(ns: number, run: () => void): void {
    this.#events.add({ atNs: this.nowNs + ns, run });
  }

  async advanceClock(ns: number): Promise<void> {
    let isOver = false;
    this.scheduleAfter(ns, () => {
      isOver = true;
    });
    await this.runUntil(() => isOver);
  }

  #takeEarliestTimer(): Timer | undefined {
    let earliest: Timer | undefined;
    for (const timer of [...this.#timers.values(), ...this.#events]) {
      if (earliest === undefined || timer.atNs < earliest.atNs) earliest = timer;
    }
    if (earliest === undefined || this.#events.delete(earliest)) return earliest;
    for (const [id, timer] of this.#timers) if (timer === earliest) this.#timers.delete(id);
    return earliest;
  }

  #send(from: NodeId, to: NodeId, bytes: Uint8Array): boolean {
    if (!this.isConnected(from, to)) return false;
    this.sent += 1;
    this.tap(from, to, bytes);
    const copy = bytes.slice();
    this.route(from, to, copy, () => {
      if (this.isOpen(from, to)) this.drivers.get(to)?.handlePeerMessage(from, copy);
    });
    return true;
  }

  #createScheduler(id: NodeId): Scheduler {
    return {
      now: () => this.nowNs,
      wakeAt: (atNs, run) => {
        if (atNs === Infinity) this.#timers.delete(id);
        else this.#timers.set(id, { atNs, run });
      },
      soon: (run) => void this.#tasks.push(run),
    };
  }
}
