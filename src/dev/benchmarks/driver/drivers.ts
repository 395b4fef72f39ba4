import { defined } from '../../../lib/assert.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';
import { makeConfiguration } from '../../../raft/core/configuration.ts';
import { PAPER_RULES } from '../../../raft/core/rules.ts';
import { nodeId, type NodeId } from '../../../raft/core/types.ts';
import { Driver } from '../../../raft/driver/driver.ts';
import type { Disk, Scheduler } from '../../../raft/driver/ports.ts';
import type { StoreResponse, Request } from '../../../raft/driver/requests.ts';
import { EventQueue } from '../../../sim/event-queue.ts';

/** The microtask turns between a disk completion and the driver's reaction to it. */
const MICROTASK_DRAIN_TURNS = 8;

/** The messages and WAL batches of a run, for measuring each stage afterwards. */
export interface RecordedDriverIo {
  readonly messages: Uint8Array[];
  readonly batches: Uint8Array[];
}

export interface DriverClusterOptions {
  readonly nodes: number;
  readonly seed: number;
  readonly operationsPerSecond: number;
  /** Records the traffic if given. Recording costs memory, so the total is measured without it. */
  readonly traffic?: RecordedDriverIo;
}

/**
 * Raft drivers on one simulated clock, with a fault-free in-memory network and disks. Clients send
 * puts, CAS and linearizable reads to any node. The setup is minimal, so the measurement is that of
 * the drivers.
 */
export class SimulatedDriverCluster {
  readonly #events = new EventQueue();
  #nowNs = 0;
  readonly #options: DriverClusterOptions;
  readonly #random: SeededRandomGenerator;
  readonly #ids: readonly NodeId[];
  readonly #drivers = new Map<NodeId, Driver>();
  /**
   * Whether a disk operation has completed, so that its continuations must run before the next
   * event.
   */
  #hasMicrotasks = false;
  turns = 0;
  messages = 0;
  syncs = 0;
  readonly responses: Record<StoreResponse['type'], number> = { ok: 0, refused: 0, unknown: 0 };

  constructor(options: DriverClusterOptions) {
    this.#options = options;
    this.#random = makeRandom(options.seed);
    this.#ids = Array.from({ length: options.nodes }, (_, i) => nodeId(`n${i + 1}`));
  }

  /** Starts all nodes and lets them elect a leader. */
  async start(): Promise<void> {
    for (const id of this.#ids) {
      const starting = this.#startDriver(id);
      // Recovery makes several sequential disk calls; each needs an event and some microtasks.
      for (let i = 0; i < 20; i++) {
        await drainMicrotasks();
        await this.runEventsFor(5 * MILLISECOND);
      }
      this.#drivers.set(id, await starting);
    }
    await this.runEventsFor(2000 * MILLISECOND);
  }

  /** Starts evenly spaced operations for `seconds` of simulated time. */
  async runClientLoad(seconds: number): Promise<void> {
    const random = this.#random.fork('clients');
    const interval = 1e9 / this.#options.operationsPerSecond;
    const untilNs = this.#nowNs + seconds * 1e9;
    const count = (answer: StoreResponse): void => void (this.responses[answer.type] += 1);
    const next = (): void => {
      const driver = defined(this.#drivers.get(random.pick(this.#ids)), 'a driver has not started');
      driver.submitClientRequest(generateRandomRequest(random), count);
      if (this.#nowNs + interval < untilNs) this.#events.add(this.#nowNs + interval, next);
    };
    next();
    await this.runEventsFor(seconds * 1e9);
  }

  async runEventsFor(forNs: number): Promise<void> {
    const untilNs = this.#nowNs + forNs;
    while (this.#events.nextEventTimeNs <= untilNs) {
      this.#nowNs = this.#events.nextEventTimeNs;
      this.#events.popEarliest()();
      if (!this.#hasMicrotasks) continue;
      this.#hasMicrotasks = false;
      await drainMicrotasks();
    }
    this.#nowNs = untilNs;
  }

  async #startDriver(id: NodeId): Promise<Driver> {
    const { driver } = await Driver.start({
      config: {
        id,
        configuration: makeConfiguration(this.#ids),
        electionTimeout: { minNs: 150 * MILLISECOND, maxNs: 300 * MILLISECOND },
        heartbeatIntervalNs: 50 * MILLISECOND,
        maxEntriesPerAppend: 64,
        maxBytesPerAppend: 1_000_000,
        catchUpTimeoutNs: 60e9,
        maxInflightAppends: 16,
        preVote: true,
        checkQuorum: true,
        leaseDriftPpm: 10_000,
      },
      clusterId: 'bench',
      fsync: 'always',
      fsyncIntervalNs: 100 * MILLISECOND,
      requestTimeoutNs: 1000 * MILLISECOND,
      changeTimeoutNs: 120e9,
      rules: PAPER_RULES,
      random: this.#random.fork(id),
      disk: this.#createFakeDisk(id),
      network: { send: (to, bytes) => this.#sendPeerMessage(id, to, bytes) },
      scheduler: this.#createScheduler(),
      onFatal: (error) => {
        throw error;
      },
    });
    return driver;
  }

  #sendPeerMessage(from: NodeId, to: NodeId, bytes: Uint8Array): boolean {
    this.messages += 1;
    this.#options.traffic?.messages.push(bytes);
    const delayNs = this.#random.integer(0.2 * MILLISECOND, 1 * MILLISECOND);
    this.#events.add(this.#nowNs + delayNs, () =>
      this.#drivers.get(to)?.handlePeerMessage(from, bytes),
    );
    return true;
  }

  #createScheduler(): Scheduler {
    let timer = 0;
    let isSetFor = Infinity;
    return {
      now: () => this.#nowNs,
      wakeAt: (atNs, run) => {
        if (atNs === isSetFor) return;
        isSetFor = atNs;
        const mine = ++timer;
        if (atNs === Infinity) return;
        this.#events.add(Math.max(atNs, this.#nowNs), () => {
          if (mine !== timer) return;
          isSetFor = Infinity;
          run();
        });
      },
      soon: (run) => {
        this.turns += 1;
        this.#events.add(this.#nowNs, run);
      },
    };
  }

  /** Creates an empty disk that never fails and stores nothing. */
  #createFakeDisk(id: NodeId): Disk {
    const random = this.#random.fork(`disk/${id}`);
    const later = (): Promise<void> => {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#events.add(this.#nowNs + random.integer(0.5 * MILLISECOND, 2 * MILLISECOND), () => {
        this.#hasMicrotasks = true;
        resolve();
      });
      return promise;
    };
    return {
      list: async () => [],
      read: async () => new Uint8Array(0),
      readAt: async () => new Uint8Array(0),
      append: (_name, bytes) => void this.#options.traffic?.batches.push(bytes),
      allocate: later,
      sync: () => {
        this.syncs += 1;
        return later();
      },
      rename: later,
      remove: later,
      syncDirectory: later,
    };
  }
}

const RESOLVED_PROMISE = Promise.resolve();

async function drainMicrotasks(): Promise<void> {
  for (let i = 0; i < MICROTASK_DRAIN_TURNS; i++) await RESOLVED_PROMISE;
}

const WORKLOAD_KEYS = Array.from({ length: 20 }, (_, i) => `key${i}`);

function generateRandomRequest(random: SeededRandomGenerator): Request {
  const key = random.pick(WORKLOAD_KEYS);
  const value = String(random.integer(0, 99_999));
  switch (random.integer(0, 4)) {
    case 0:
    case 1:
      return { type: 'read', key, consistency: 'linearizable' };
    case 2:
      return { type: 'command', command: { type: 'cas', key, from: value, to: `${value}1` } };
    default:
      return { type: 'command', command: { type: 'put', key, value } };
  }
}
