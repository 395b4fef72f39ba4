import type { Completion, Invocation } from '../src/contracts/client.ts';
import type {
  Generator,
  GeneratorDecision,
  NextOperationRequest,
  Workload,
  WorkloadOptions,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { SECOND } from '../src/lib/duration.ts';
import { invokeInstruction } from './generator/base.ts';
import { finalRead, readInvocation, registerEffects } from './register-keys.ts';
import { settingValue } from './settings.ts';
import { staleness } from './staleness.ts';

const KEY = 'k0';
const WRITER = 0;
/** This client reads from each node in turn, which puts monotonic reads at risk. */
const ROAMING_READER = 1;
const FIRST_POLLER = 2;
const ROAMING_INTERVAL_NS = SECOND / 7;
const WRITES_PER_SECOND = 10;

/** With the writer, the status probes and new connections, a node gets under 200 requests per second. */
const READ_RATE_SETTING: WorkloadSetting = {
  name: 'readRate',
  what: 'the number of reads per second on each node',
  fallback: 80,
  min: 1,
  max: 2000,
};

/**
 * The workload `staleness` for a store in use: it needs no compare-and-set, and its load is light
 * and fixed. The writer reads from a replica after each write, as an application would.
 */
export const visibility: Workload = {
  ...staleness,
  name: 'visibility',
  about: 'one client writes increasing numbers at a fixed rate while the others poll every node',
  finds: 'stale reads, and the time until a write is visible on each node',
  model: 'register',
  functions: ['read', 'write'],
  mutations: ['write'],
  settings: [READ_RATE_SETTING],
  effects: registerEffects,
  polling: {
    writesPerSecond: WRITES_PER_SECOND,
    // Only the writer tests read your writes, so it must meet each replica on its own.
    connectionNs: (client) => (client === WRITER ? SECOND / 2 : 3 * SECOND),
    countClients: (nodes, connections) => FIRST_POLLER + nodes * connections,
    route(client, f) {
      if (client === WRITER) return f === 'write' ? 'primary' : 'replicas';
      return client === ROAMING_READER ? 'nodes' : 'own';
    },
  },
  generator: (options) => new PollingGenerator(options),
};

class PollingGenerator implements Generator {
  readonly #nodes: number;
  /** One key for each shard, and the key of each polled node. */
  readonly #keys: readonly string[];
  readonly #keysOfNodes: readonly string[];
  readonly #writeIntervalNs: number;
  /** The time between two reads of one node, and between two reads of one of its clients. */
  readonly #readIntervalNs: number;
  readonly #pollerIntervalNs: number;
  readonly #dueNs = new Map<number, number>();
  #startNs: number | undefined;
  #value = 0;
  #roamingReads = 0;
  #unreadKey: string | undefined;

  constructor(options: WorkloadOptions) {
    const { nodes = 1, writesPerSecond = WRITES_PER_SECOND, shards } = options.polling ?? {};
    this.#keysOfNodes = shards?.flatMap((one) => one.nodes.map(() => KEY + one.keySuffix)) ?? [KEY];
    this.#keys = [...new Set(this.#keysOfNodes)];
    const connections = Math.max(1, (options.concurrency - FIRST_POLLER) / nodes);
    this.#nodes = nodes;
    this.#writeIntervalNs = SECOND / writesPerSecond;
    this.#readIntervalNs = SECOND / settingValue(options, READ_RATE_SETTING);
    this.#pollerIntervalNs = this.#readIntervalNs * connections;
  }

  next({ client, nowNs }: NextOperationRequest): GeneratorDecision {
    if (client === WRITER && this.#unreadKey !== undefined) {
      const read = readInvocation(this.#unreadKey);
      this.#unreadKey = undefined;
      return invokeInstruction(read);
    }
    this.#startNs ??= nowNs;
    const [offsetNs, intervalNs] = this.#findSchedule(client);
    const dueNs = this.#dueNs.get(client) ?? Math.round(this.#startNs + offsetNs);
    if (nowNs < dueNs) return { type: 'wait', untilNs: dueNs, orCompletion: false };
    // A late client skips its missed turns, so that a store gets no burst after an outage.
    const turns = Math.floor((nowNs - dueNs) / intervalNs) + 1;
    this.#dueNs.set(client, Math.round(dueNs + turns * intervalNs));
    if (client === WRITER) {
      const key = this.#keys[this.#value % this.#keys.length] ?? KEY;
      return invokeInstruction({ f: 'write', key, value: ++this.#value });
    }
    const position = client === ROAMING_READER ? this.#roamingReads++ : client;
    return invokeInstruction(
      readInvocation(this.#keysOfNodes[position % this.#keysOfNodes.length] ?? KEY),
    );
  }

  /** The clients are assigned to the nodes round-robin, and those of one node take turns. */
  #findSchedule(client: number): readonly [offsetNs: number, intervalNs: number] {
    if (client === WRITER) return [0, this.#writeIntervalNs];
    if (client === ROAMING_READER) return [0, ROAMING_INTERVAL_NS];
    const turn = Math.floor((client - FIRST_POLLER) / this.#nodes);
    return [turn * this.#readIntervalNs, this.#pollerIntervalNs];
  }

  onCompletion(_: number, { f, key }: Invocation, completion: Completion): void {
    if (f === 'write') this.#unreadKey = completion.type === 'ok' ? key : undefined;
  }

  finalReads(): readonly Invocation[] {
    return this.#keys.flatMap(finalRead);
  }

  takeFinishedKeys(): readonly string[] {
    return [];
  }
}
