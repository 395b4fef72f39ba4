import { defined } from '../../../lib/assert.ts';
import { makeRandom } from '../../../lib/prng.ts';
import { makeConfiguration } from '../../core/configuration.ts';
import type { CoreConfig } from '../../core/core-config.ts';
import { PAPER_RULES } from '../../core/rules.ts';
import { makeAppendSuccess, voteResponse } from '../../core/testing/messages.ts';
import { ELECTION_TIMEOUT_RANGE_NS, HEARTBEAT_NS } from '../../core/testing/network.ts';
import { type Message, nodeId, type NodeId, type Configuration } from '../../core/types.ts';
import { Driver, type DriverOptions } from '../driver.ts';
import { decodePeerMessage, encodePeerMessage, type PeerMessage } from '../peer-message.ts';
import type { StoreResponse, Request } from '../requests.ts';
import { DRIVER_TEST_CORE_SETTINGS } from './drivers.ts';
import { MemoryDisk } from './memory-disk.ts';

type SingleDriverOptions = Partial<Omit<DriverOptions, 'config'>> & {
  readonly config?: Partial<CoreConfig>;
};

/** A single driver, `n1` of three, with a manual clock. The test plays its peers. */
export class SingleDriverHarness {
  nowNs = 0;
  readonly disk: MemoryDisk;
  /** The messages sent so far. Tests clear this list. */
  readonly sent: (readonly [to: NodeId, message: PeerMessage])[] = [];
  readonly fatal: unknown[] = [];
  readonly configurations: Configuration[] = [];
  flushes = 0;
  /** Returns the number of client requests queued for the next turn. */
  waiting: () => number = () => 0;
  isConnected = true;
  /** Whether the peers can decode `patienceNs`. */
  supportsVoteRefusalField = true;
  #driver: Driver | undefined;
  #tasks: (() => void)[] = [];
  #timer: { readonly atNs: number; readonly run: () => void } | undefined;

  private constructor(disk: MemoryDisk) {
    this.disk = disk;
  }

  static async start(
    { config, ...options }: SingleDriverOptions = {},
    disk: MemoryDisk = new MemoryDisk(),
  ): Promise<SingleDriverHarness> {
    const single = new SingleDriverHarness(disk);
    const { driver } = await Driver.start({
      config: {
        ...DRIVER_TEST_CORE_SETTINGS,
        id: nodeId('n1'),
        configuration: makeConfiguration(['n1', 'n2', 'n3'].map(nodeId)),
        catchUpTimeoutNs: ELECTION_TIMEOUT_RANGE_NS.maxNs,
        ...config,
      },
      clusterId: 'c',
      fsync: 'always',
      fsyncIntervalNs: HEARTBEAT_NS,
      requestTimeoutNs: 10 * ELECTION_TIMEOUT_RANGE_NS.maxNs,
      changeTimeoutNs: 20 * ELECTION_TIMEOUT_RANGE_NS.maxNs,
      rules: PAPER_RULES,
      random: makeRandom('lone'),
      disk,
      network: {
        send: (to, bytes) => {
          if (single.isConnected) single.sent.push([to, decodePeerMessage(bytes)]);
          return single.isConnected;
        },
        flush: () => void (single.flushes += 1),
        supportsVoteRefusalField: () => single.supportsVoteRefusalField,
        knowsAddressOf: (node) => ['n1', 'n2', 'n3'].includes(node),
      },
      scheduler: {
        now: () => single.nowNs,
        wakeAt: (atNs, run) => void (single.#timer = { atNs, run }),
        soon: (run, waiting) => {
          single.waiting = waiting;
          single.#tasks.push(run);
        },
      },
      onFatal: (error) => single.fatal.push(error),
      onConfiguration: (configuration) => single.configurations.push(configuration),
      ...options,
    });
    single.#driver = driver;
    await single.runUntilIdle();
    return single;
  }

  get driver(): Driver {
    return defined(this.#driver, 'the driver must have started');
  }

  async runUntilIdle(): Promise<void> {
    for (let idle = 0; idle < 3; idle++) {
      const tasks = this.#tasks.splice(0);
      for (const task of tasks) task();
      if (tasks.length > 0) idle = 0;
      await new Promise((resolve) => void setImmediate(resolve));
    }
  }

  async advanceClock(ns: number): Promise<void> {
    const until = this.nowNs + ns;
    while (this.#timer !== undefined && this.#timer.atNs <= until) {
      const { atNs, run } = this.#timer;
      this.#timer = undefined;
      this.nowNs = Math.max(this.nowNs, atNs);
      run();
      await this.runUntilIdle();
    }
    this.nowNs = until;
  }

  async receive(from: string, ...messages: readonly PeerMessage[]): Promise<void> {
    for (const message of messages) {
      this.driver.handlePeerMessage(nodeId(from), encodePeerMessage(message));
    }
    await this.runUntilIdle();
  }

  async receiveRaft(from: string, ...messages: readonly Message[]): Promise<void> {
    await this.receive(from, ...messages.map((message) => ({ type: 'raft', message }) as const));
  }

  /** Clears `sent` and returns its non-Raft messages to the given node. */
  takeForwardedTo(name: string): readonly PeerMessage[] {
    const all = this.sent
      .splice(0)
      .flatMap(([to, message]) => (to === nodeId(name) ? [message] : []));
    return all.filter(({ type }) => type !== 'raft');
  }

  /** Wins term 1 and commits the no-op entry with the acknowledgement of n2. */
  async winElection(): Promise<void> {
    await this.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
    await this.receiveRaft('n2', voteResponse(1, true, true));
    await this.receiveRaft('n2', voteResponse(1, true));
    await this.receiveRaft('n2', makeAppendSuccess(1, 1));
    this.sent.length = 0;
  }

  /** Submits the requests and returns a list that collects their responses. */
  submit(...requests: readonly Request[]): StoreResponse[] {
    const answers: StoreResponse[] = [];
    for (const request of requests)
      this.driver.submitClientRequest(request, (answer) => answers.push(answer));
    return answers;
  }
}
