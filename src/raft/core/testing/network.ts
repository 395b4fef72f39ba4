import { assert, defined } from '../../../lib/assert.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';
import { makeConfiguration, NO_CONFIGURATION } from '../configuration.ts';
import type { CoreConfig } from '../core-config.ts';
import { makeRaftCore, type RaftCore } from '../core.ts';
import { LOG_START } from '../log.ts';
import { PAPER_RULES, type RaftSafetyRules } from '../rules.ts';
import {
  type Entry,
  type Envelope,
  type HardState,
  type RaftCoreInput,
  logIndex,
  type Message,
  nodeId,
  type NodeId,
  type Ready,
  toTerm,
  type Configuration,
} from '../types.ts';

export const HEARTBEAT_NS: number = 100 * MILLISECOND;
export const ELECTION_TIMEOUT_RANGE_NS: { readonly minNs: number; readonly maxNs: number } = {
  minNs: 1000 * MILLISECOND,
  maxNs: 2000 * MILLISECOND,
};

export const TEST_CORE_SETTINGS: Omit<CoreConfig, 'id' | 'configuration'> = {
  electionTimeout: ELECTION_TIMEOUT_RANGE_NS,
  heartbeatIntervalNs: HEARTBEAT_NS,
  maxEntriesPerAppend: 4,
  maxBytesPerAppend: 1024,
  maxInflightAppends: 3,
  preVote: true,
  checkQuorum: true,
  leaseDriftPpm: 0,
  catchUpTimeoutNs: 20 * ELECTION_TIMEOUT_RANGE_NS.maxNs,
};

interface UnsyncedDiskWrite {
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly number: number | undefined;
  /** Messages to send once this write is durable. */
  readonly envelopes: readonly Envelope[];
}

/** A core with a disk whose writes become durable only when the test syncs it. */
export interface TestNode {
  readonly id: NodeId;
  core: RaftCore;
  ready: Ready;
  disk: { hardState: HardState; entries: Entry[] };
  /** Unsynced writes, which a crash loses. */
  writes: UnsyncedDiskWrite[];
  applied: Entry[];
  isUp: boolean;
}

export interface InFlightMessage {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
}

type PipelineSettings = Pick<CoreConfig, 'maxEntriesPerAppend' | 'maxInflightAppends'>;

type ElectionSettings = Pick<CoreConfig, 'preVote' | 'checkQuorum' | 'leaseDriftPpm'>;

/** A cluster of cores whose clock, disks and network a test drives step by step. */
export class TestNetwork {
  nowNs = 0;
  readonly nodes: ReadonlyMap<NodeId, TestNode>;
  /** Messages in flight, oldest first. */
  inFlight: InFlightMessage[] = [];
  readonly #rules: RaftSafetyRules;
  readonly #settings: typeof TEST_CORE_SETTINGS;
  readonly #random: SeededRandomGenerator;
  readonly #initial: Configuration;
  readonly #onReady: (node: TestNode, ready: Ready) => void;

  constructor(options: {
    /** The number of initial members. */
    readonly size: number;
    /** The number of additional nodes that start empty, outside the cluster. */
    readonly spares?: number;
    readonly seed: string | number;
    readonly rules?: RaftSafetyRules;
    readonly electionTimeout?: typeof ELECTION_TIMEOUT_RANGE_NS;
    readonly pipeline?: Partial<PipelineSettings>;
    readonly elections?: Partial<ElectionSettings>;
    readonly logs?: Readonly<Record<string, readonly Entry[]>>;
    readonly hardStates?: Readonly<Record<string, HardState>>;
    readonly onReady?: (node: TestNode, ready: Ready) => void;
  }) {
    this.#rules = options.rules ?? PAPER_RULES;
    const { electionTimeout = ELECTION_TIMEOUT_RANGE_NS, pipeline, elections } = options;
    this.#settings = { ...TEST_CORE_SETTINGS, electionTimeout, ...pipeline, ...elections };
    this.#random = makeRandom(options.seed);
    this.#onReady = options.onReady ?? (() => {});
    const { size, spares = 0 } = options;
    const ids = Array.from({ length: size + spares }, (_, i) => nodeId(`n${i + 1}`));
    this.#initial = makeConfiguration(ids.slice(0, size));
    const nodes = new Map<NodeId, TestNode>();
    for (const id of ids) {
      const entries = [...(options.logs?.[id] ?? [])];
      const hardState = options.hardStates?.[id] ?? {
        term: entries.at(-1)?.term ?? toTerm(0),
        votedFor: undefined,
      };
      const core = this.#createRaftCore(id, { hardState, entries });
      nodes.set(id, {
        id,
        core,
        ready: core.step([], 0),
        disk: { hardState, entries },
        writes: [],
        applied: [],
        isUp: true,
      });
    }
    this.nodes = nodes;
    // Skip the vote refusal period that follows startup.
    this.nowNs = electionTimeout.minNs;
  }

  node(name: string): TestNode {
    return defined(this.nodes.get(nodeId(name)), `unknown node ${name}`);
  }

  get leaders(): readonly TestNode[] {
    return [...this.nodes.values()].filter((node) => node.isUp && node.ready.role === 'leader');
  }

  step(name: string, ...inputs: RaftCoreInput[]): Ready {
    const node = this.node(name);
    assert(node.isUp, `${name} is down`);
    const ready = node.core.step(inputs, this.nowNs);
    node.ready = ready;
    const hasWrites = ready.hardState !== undefined || ready.entries.length > 0;
    if (hasWrites || (ready.messagesAfterSync.length > 0 && node.writes.length > 0)) {
      const { hardState, entries, write, messagesAfterSync } = ready;
      node.writes.push({ hardState, entries, number: write, envelopes: messagesAfterSync });
    } else this.#sendMessages(node, ready.messagesAfterSync);
    this.#sendMessages(node, ready.messages);
    node.applied.push(...ready.committed);
    this.#onReady(node, ready);
    return ready;
  }

  flushNodeDisk(name: string): void {
    const node = this.node(name);
    const writes = node.writes;
    node.writes = [];
    for (const write of writes) {
      if (write.hardState !== undefined) node.disk.hardState = write.hardState;
      for (const entry of write.entries) {
        node.disk.entries.length = entry.index - 1;
        node.disk.entries.push(entry);
      }
      this.#sendMessages(node, write.envelopes);
    }
    const number = writes.findLast((write) => write.number !== undefined)?.number;
    if (number !== undefined) this.step(name, { type: 'synced', write: number });
  }

  /** Returns the node's in-memory log, including unsynced entries. */
  logOf(name: string): readonly Entry[] {
    const { disk, writes } = this.node(name);
    const log = [...disk.entries];
    for (const entry of writes.flatMap((write) => write.entries)) {
      log.length = entry.index - 1;
      log.push(entry);
    }
    return log;
  }

  crash(name: string): void {
    const node = this.node(name);
    node.isUp = false;
    node.writes = [];
  }

  restart(name: string): void {
    const node = this.node(name);
    node.core = this.#createRaftCore(node.id, node.disk);
    node.applied = [];
    node.isUp = true;
    this.step(name);
  }

  deliver(flight: InFlightMessage): void {
    this.inFlight = this.inFlight.filter((other) => other !== flight);
    const node = this.nodes.get(flight.to);
    if (node?.isUp !== true) return;
    this.step(flight.to, { type: 'message', from: flight.from, message: flight.message });
  }

  /** Delivers the in-flight messages that `chosen` selects and leaves the others in flight. */
  deliverAll(chosen: (flight: InFlightMessage) => boolean = () => true): void {
    for (const flight of this.inFlight.filter(chosen)) this.deliver(flight);
  }

  advanceClock(ns: number): void {
    this.nowNs += ns;
    for (const node of this.nodes.values()) if (node.isUp) this.step(node.id, { type: 'tick' });
  }

  /** Delivers and syncs until nothing is in flight. Messages that `isOpen` rejects are dropped. */
  deliverUntilIdle(isOpen: (flight: InFlightMessage) => boolean = () => true): void {
    for (let round = 0; round < 10_000; round++) {
      for (const node of this.nodes.values())
        if (node.writes.length > 0) this.flushNodeDisk(node.id);
      const flight = this.inFlight[0];
      if (flight === undefined) return;
      if (isOpen(flight)) this.deliver(flight);
      else this.inFlight.shift();
    }
    throw new Error('the network did not become idle');
  }

  /** Advances time in small steps, delivering all messages in between, until `isDone` holds. */
  runUntil(isDone: () => boolean, isOpen?: (flight: InFlightMessage) => boolean): void {
    for (let round = 0; round < 1000; round++) {
      this.deliverUntilIdle(isOpen);
      if (isDone()) return;
      this.advanceClock(50 * MILLISECOND);
    }
    throw new Error('the condition did not hold within 50 s of simulated time');
  }

  runUntilElected(): TestNode {
    this.runUntil(() => this.leaders.length === 1);
    return defined(this.leaders[0], 'a leader must have been elected');
  }

  #createRaftCore(id: NodeId, disk: TestNode['disk']): RaftCore {
    const configuration = this.#initial.voters.includes(id) ? this.#initial : NO_CONFIGURATION;
    return makeRaftCore({
      config: { ...this.#settings, id, configuration },
      rules: this.#rules,
      random: this.#random.fork(`${id}/${this.nowNs}`),
      restored: { hardState: disk.hardState, base: LOG_START, entries: disk.entries },
      nowNs: this.nowNs,
    });
  }

  #sendMessages(node: TestNode, envelopes: readonly Envelope[]): void {
    for (const { to, message } of envelopes) this.inFlight.push({ from: node.id, to, message });
  }
}

/** Returns a log of commands with the given terms, starting at index 1. */
export function logOf(...terms: readonly number[]): Entry[] {
  return terms.map((value, i) => ({
    index: logIndex(i + 1),
    term: toTerm(value),
    kind: 'command',
    data: Uint8Array.of(value),
  }));
}
