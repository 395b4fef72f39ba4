import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientContext, ConnectOptions, LaunchSpec } from '../../contracts/target.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { lastLines } from '../../lib/log-tail.ts';
import {
  describeHandshakeFailure,
  GONG_CLIENT,
  handshakeError,
  type MessageBody,
  type MessageCounts,
  type RequestOutcome,
} from '../../lib/message.ts';
import { ProcessWatchdog } from '../../lib/processes/watchdog.ts';
import type { UserError } from '../../lib/user-error.ts';
import { DriverProcess } from './driver-process.ts';
import { revealUrl } from '../endpoints/url.ts';
import { splitUrl } from './status.ts';

/** Several virtual machines may start at once on a busy host. */
export const HANDSHAKE_TIMEOUT_NS: number = 30 * SECOND;
/** A process is replaced if it has sent nothing for this long after a timeout. */
const SILENCE_NS_MAX = 10 * SECOND;
/** The pause after a failed start, for example because the driver's node is down. */
const RESTART_PAUSE_MS = 250;
const PROCESSES_MAX = 512;

export interface DriverPoolOptions extends ClientContext {
  readonly spec: LaunchSpec;
  readonly isolation: string | null;
  /** The number of clients that share a process. */
  readonly concurrency: number;
}

/** A client's share of a driver process. */
export interface DriverConnection extends Disposable {
  request(body: MessageBody, timeoutNs: number): Promise<RequestOutcome>;
}

/** A process for one node, and its successors. */
interface Slot {
  readonly node: string;
  readonly init: MessageBody;
  /** See `ConnectOptions.isProbe`. No other client uses the process, which may be left broken. */
  readonly isProbe: boolean;
  clients: number;
  /** Undefined until the first process has completed its handshake. */
  process?: DriverProcess;
  /** Resolves to the reason if the start fails. */
  starting?: Promise<string | undefined> | undefined;
  hasFailedToStart?: boolean;
}

/**
 * Runs the processes of a client driver. A process outlives its clients, so that a timeout costs no
 * new process. Its late response is recognized by its id.
 */
export class DriverPool implements AsyncDisposable {
  readonly #options: DriverPoolOptions;
  readonly #watchdog = new ProcessWatchdog();
  /** The slots of each node URL and set of options. */
  readonly #slots = new Map<string, Slot[]>();
  readonly #running = new Set<DriverProcess>();
  readonly #ignored = { late: 0, repeated: 0 };
  readonly #drivers = { started: 0, crashed: 0, hung: 0 };
  #lastClient = 0;
  #isClosed = false;
  #error: UserError | undefined;

  constructor(options: DriverPoolOptions) {
    this.#options = options;
  }

  /** The first violation of the protocol by a driver. */
  get error(): UserError | undefined {
    return this.#error;
  }

  countMessages(): MessageCounts {
    return { ...this.#ignored, drivers: { ...this.#drivers } };
  }

  /** @throws UserError (`usage`, GONG-E613) if the run needs too many processes */
  connect(url: string, options: ConnectOptions): DriverConnection {
    const slot = this.#takeSlot(url, options);
    const client = `c${++this.#lastClient}`;
    return {
      request: (body, timeoutNs) => this.#request(slot, client, body, timeoutNs),
      [Symbol.dispose]: () => void slot.clients--,
    };
  }

  /**
   * Starts the processes for this many further clients, and waits for their handshakes.
   *
   * @throws UserError (`usage`): GONG-E610 to GONG-E613
   */
  async prepare(url: string, options: ConnectOptions, clients: number): Promise<void> {
    const taken = Array.from({ length: clients }, () => this.#takeSlot(url, options));
    for (const slot of taken) slot.clients--;
    const idle = taken.filter((slot) => slot.process?.isRunning !== true);
    // A start may have begun before the node was listening, so it gets a second attempt.
    const start = async (slot: Slot): Promise<string | undefined> =>
      (await this.#start(slot)) && this.#start(slot);
    const failure = (await Promise.all(idle.map(start))).find((one) => one !== undefined);
    if (this.#error !== undefined) throw this.#error;
    if (failure !== undefined && !this.#isClosed)
      throw handshakeError('the driver', failure, lastLines(this.#logFile(taken[0]?.node)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#running, (one) => one[Symbol.asyncDispose]()));
    await this.#watchdog[Symbol.asyncDispose]();
  }

  /** Prefers a process that is not busy with a request that has timed out. */
  #takeSlot(url: string, options: ConnectOptions): Slot {
    const { readMode, model, inSessions, isProbe } = options;
    const key = JSON.stringify([url, readMode, model, inSessions, isProbe]);
    const slots = getOrCreate(this.#slots, key, () => []);
    const free = slots.filter(({ clients }) => clients < this.#options.concurrency);
    let slot = free.find(({ process }) => process?.silentNs === 0) ?? free[0];
    if (slot === undefined) slots.push((slot = this.#createSlot(url, options)));
    slot.clients++;
    return slot;
  }

  #createSlot(url: string, options: ConnectOptions): Slot {
    const { readMode, model, inSessions, isProbe = false } = options;
    const { cluster, isolation, settings, concurrency } = this.#options;
    if ([...this.#slots.values()].flat().length >= PROCESSES_MAX) {
      throw usageError({
        code: 'GONG-E613',
        what: `the run needs more than ${PROCESSES_MAX} driver processes`,
        why: `each process of this driver handles ${concurrency} of the clients`,
        fix: 'use fewer clients, or declare a higher concurrency in the response to describe',
      });
    }
    const { nodes } = cluster;
    const node = nodes.find((one) => cluster.url(one) === url) ?? 'other';
    const init = {
      type: 'init',
      node_id: node,
      node_ids: nodes,
      url: revealUrl(url),
      ...splitUrl(url),
      urls: nodes.map((one) => revealUrl(cluster.url(one))),
      read_mode: readMode,
      isolation,
      model,
      sessions: inSessions,
      settings,
    };
    return { node, init, isProbe, clients: 0 };
  }

  async #request(
    slot: Slot,
    client: string,
    body: MessageBody,
    timeoutNs: number,
  ): Promise<RequestOutcome> {
    if (slot.process?.isRunning === true && slot.process.silentNs > SILENCE_NS_MAX + timeoutNs) {
      this.#drivers.hung++;
      slot.process.kill('the driver stopped responding');
    }
    let leftMs = timeoutNs / MILLISECOND;
    if (slot.process?.isRunning !== true) {
      const endMs = performance.now() + leftMs;
      const limit = sleep(leftMs, 'the driver is starting', { ref: false });
      const failure = await Promise.race([this.#start(slot), limit]);
      if (failure !== undefined) return { type: 'unsent', error: failure };
      leftMs = endMs - performance.now();
    }
    if (slot.process === undefined || leftMs < 1)
      return { type: 'unsent', error: 'the driver is starting' };
    const request = { ...body, timeout_ms: Math.floor(leftMs) };
    const outcome = await slot.process.request(client, request, leftMs * MILLISECOND);
    // A driver that does not even report its timeouts may hang, and so shows nothing about the store.
    if (outcome.type !== 'unknown' || slot.process.silentNs <= SECOND) return outcome;
    return { ...outcome, error: 'the driver stopped responding' };
  }

  #start(slot: Slot): Promise<string | undefined> {
    slot.starting ??= this.#launch(slot).then((failure) => {
      slot.starting = undefined;
      slot.hasFailedToStart = failure !== undefined;
      return failure;
    });
    return slot.starting;
  }

  async #launch(slot: Slot): Promise<string | undefined> {
    if (slot.hasFailedToStart === true) await sleep(RESTART_PAUSE_MS);
    if (this.#isClosed || this.#error !== undefined) return 'the run has ended';
    const driver = new DriverProcess({
      spec: this.#options.spec,
      node: slot.node,
      logFile: this.#logFile(slot.node),
      watchdog: this.#watchdog,
      ignored: this.#ignored,
      onProtocolError: (error) => {
        if (!slot.isProbe) this.#error ??= error;
      },
    });
    this.#drivers.started++;
    this.#running.add(driver);
    void driver.ended.then(() => this.#running.delete(driver));
    const outcome = await driver.request(GONG_CLIENT, slot.init, HANDSHAKE_TIMEOUT_NS);
    const failure = describeHandshakeFailure('init', outcome);
    if (failure !== undefined) {
      driver.kill(failure);
      return failure;
    }
    slot.process = driver;
    if (!slot.isProbe)
      void driver.ended.then(() => (this.#drivers.crashed += Number(driver.hasCrashed)));
    return undefined;
  }

  #logFile(node: string | undefined): string {
    return path.join(this.#options.logDir, `driver-${node}.log`);
  }
}
