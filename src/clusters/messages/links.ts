import type { LinkControl, LinkDelay, LinkTraffic } from '../../contracts/cluster.ts';
import type { Link, NodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';

/** A copy follows its original within this time. */
const DUPLICATE_DELAY_MS_MAX = 100;
/** A message that waits to be overtaken is delivered after this time at the latest. */
const REORDER_WAIT_MS_MAX = 1000;

type LinkFault =
  | { readonly type: 'cut' }
  | { readonly type: 'slow'; readonly delay: LinkDelay }
  | { readonly type: 'loss' | 'duplicate' | 'reorder'; readonly probability: number };

/** A message on a link. Each copy ends with one call of a method. */
export interface MessageInTransit {
  readonly bytes: number;
  deliver(): void;
  drop(reason: 'cut' | 'lost'): void;
}

/** The messages from one node to another. Only the fault `reorder` changes their order. */
class MessageLink {
  readonly faults: Set<LinkFault> = new Set();
  readonly counters: { -readonly [Name in keyof LinkTraffic]-?: number } = {
    forwardedBytes: 0,
    heldBytes: 0,
    delayedBytes: 0,
    throttledBytes: 0,
    connections: 0,
    resets: 0,
    lostResponses: 0,
    noiseHolds: 0,
    noiseResets: 0,
    lostPackets: 0,
    duplicatedMessages: 0,
    reorderedMessages: 0,
  };
  readonly #random: SeededRandomGenerator;
  readonly #delayed: { readonly dueMs: number; readonly message: MessageInTransit }[] = [];
  #waiting: { readonly message: MessageInTransit; readonly timer: NodeJS.Timeout } | undefined;

  constructor(random: SeededRandomGenerator) {
    this.#random = random;
  }

  transmit(message: MessageInTransit): void {
    if (this.#draws('loss')) {
      this.counters.lostPackets++;
      return message.drop('lost');
    }
    if (this.#draws('duplicate')) {
      const sendCopy = (): void => {
        this.counters.duplicatedMessages++;
        this.#enqueue(message);
      };
      setTimeout(sendCopy, this.#random.float() * DUPLICATE_DELAY_MS_MAX).unref();
    }
    if (this.#waiting === undefined && this.#draws('reorder')) {
      const timer = setTimeout(() => this.#releaseWaiting(), REORDER_WAIT_MS_MAX).unref();
      this.#waiting = { message, timer };
      return;
    }
    this.#enqueue(message);
    if (this.#waiting === undefined) return;
    this.counters.reorderedMessages++;
    this.#releaseWaiting();
  }

  #draws(type: 'loss' | 'duplicate' | 'reorder'): boolean {
    for (const fault of this.faults)
      if (fault.type === type && this.#random.float() < fault.probability) return true;
    return false;
  }

  #isCut(): boolean {
    for (const { type } of this.faults) if (type === 'cut') return true;
    return false;
  }

  #releaseWaiting(): void {
    const { message, timer } = defined(this.#waiting, 'no message is waiting');
    this.#waiting = undefined;
    clearTimeout(timer);
    this.#enqueue(message);
  }

  #enqueue(message: MessageInTransit): void {
    let delayNs = 0;
    for (const fault of this.faults) {
      if (fault.type !== 'slow') continue;
      const { delayNs: meanNs, jitterNs } = fault.delay;
      delayNs = Math.max(delayNs, meanNs + jitterNs * (2 * this.#random.float() - 1));
    }
    if ((delayNs === 0 && this.#delayed.length === 0) || this.#isCut())
      return this.#arrive(message);
    if (delayNs > 0) this.counters.delayedBytes += message.bytes;
    const dueMs = performance.now() + delayNs / MILLISECOND;
    if (this.#delayed.push({ dueMs, message }) === 1) this.#deliverDue();
  }

  #deliverDue(): void {
    const nowMs = performance.now();
    const first = this.#delayed.findIndex(({ dueMs }) => dueMs > nowMs);
    const due = this.#delayed.splice(0, first < 0 ? Infinity : first);
    const [next] = this.#delayed;
    if (next !== undefined) setTimeout(() => this.#deliverDue(), next.dueMs - nowMs).unref();
    for (const { message } of due) this.#arrive(message);
  }

  /** A cut also drops the messages that were already on their way. */
  #arrive(message: MessageInTransit): void {
    if (this.#isCut()) {
      this.counters.heldBytes += message.bytes;
      return message.drop('cut');
    }
    this.counters.forwardedBytes += message.bytes;
    message.deliver();
  }
}

/** The links between Maelstrom nodes. Unlike a link proxy, a cut drops messages for good. */
export class MessageLinks implements LinkControl {
  readonly isUnused: () => boolean;
  readonly #links: ReadonlyMap<string, ReadonlyMap<string, MessageLink>>;

  constructor(nodes: readonly NodeId[], random: SeededRandomGenerator, isUnused: () => boolean) {
    const linksFrom = (from: NodeId): ReadonlyMap<string, MessageLink> =>
      new Map(nodes.map((to) => [to, new MessageLink(random.fork(`${from}->${to}`))]));
    this.#links = new Map(nodes.map((from) => [from, linksFrom(from)]));
    this.isUnused = isUnused;
  }

  transmit(from: string, to: string, message: MessageInTransit): void {
    this.#find(from, to).transmit(message);
  }

  async cut(links: readonly Link[]): Promise<AsyncDisposable> {
    return this.#inject(links, { type: 'cut' });
  }

  async delayTraffic(links: readonly Link[], delay: LinkDelay): Promise<AsyncDisposable> {
    return this.#inject(links, { type: 'slow', delay });
  }

  async dropPackets(links: readonly Link[], probability: number): Promise<AsyncDisposable> {
    return this.#inject(links, { type: 'loss', probability });
  }

  async disturbMessages(
    links: readonly Link[],
    type: 'duplicate' | 'reorder',
    probability: number,
  ): Promise<AsyncDisposable> {
    return this.#inject(links, { type, probability });
  }

  /** These links have no connections. */
  async reset(): Promise<number> {
    return 0;
  }

  async resetEvery(): Promise<AsyncDisposable> {
    return new AsyncDisposableStack();
  }

  async healAll(): Promise<void> {
    for (const links of this.#links.values())
      for (const link of links.values()) link.faults.clear();
  }

  async traffic({ from, to }: Link): Promise<LinkTraffic> {
    return { ...this.#find(from, to).counters };
  }

  #inject(links: readonly Link[], fault: LinkFault): AsyncDisposable {
    const affected = links.map(({ from, to }) => this.#find(from, to));
    for (const { faults } of affected) faults.add(fault);
    return {
      async [Symbol.asyncDispose]() {
        for (const { faults } of affected) faults.delete(fault);
      },
    };
  }

  #find(from: string, to: string): MessageLink {
    return defined(this.#links.get(from)?.get(to), () => `unknown link ${from}->${to}`);
  }
}
