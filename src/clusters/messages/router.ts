import type { Readable, Writable } from 'node:stream';
import type { Clock } from '../../contracts/clock.ts';
import type { MessageFate, MessageNetwork, RoutedMessage } from '../../contracts/messages.ts';
import type { NodeId } from '../../contracts/names.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import {
  CLIENT_NAME_PATTERN,
  GONG_CLIENT,
  isMessageBody,
  type MessageBody,
  type MessageCounts,
  parseExactBody,
  protocolError,
  type RequestOutcome,
} from '../../lib/message.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { MessagePipe } from '../../lib/processes/message-pipe.ts';
import { PendingRequests } from '../../lib/processes/pending-requests.ts';
import { MessageLinks } from './links.ts';
import { createServices, type Service } from './services.ts';

export const LATENCY_DISTRIBUTIONS = ['constant', 'uniform', 'exponential'] as const;
/** A restarted node may be paused before it has read `init`, so this limit is generous. */
const INIT_TIMEOUT_NS = 3600 * SECOND;

/** The time that a message takes between nodes, and between a node and a service. */
export interface MessageLatency {
  readonly meanNs: number;
  readonly distribution: (typeof LATENCY_DISTRIBUTIONS)[number];
}

export interface RouterOptions {
  readonly nodes: readonly NodeId[];
  readonly seed: string;
  readonly clock: Pick<Clock, 'now'>;
  readonly latency?: MessageLatency | undefined;
  readonly onMessage?: (message: RoutedMessage) => void;
}

interface ConnectedNode {
  readonly pipe: MessagePipe;
  initResponse?: RequestOutcome;
}

/** Routes the messages of Maelstrom nodes among nodes, services and clients. */
export class MessageRouter implements MessageNetwork, Disposable {
  readonly links: MessageLinks;
  readonly #options: RouterOptions;
  readonly #random: SeededRandomGenerator;
  readonly #services: ReadonlyMap<string, Service>;
  /** Every node, with its current process if it is running. */
  readonly #nodes: Map<string, ConnectedNode | undefined>;
  readonly #ignored = { late: 0, repeated: 0 };
  readonly #routed = { operations: 0, betweenNodes: 0, withServices: 0, dropped: 0 };
  readonly #requests = new PendingRequests(this.#ignored);
  #lastId = 0;
  #hasServed = false;
  #isClosed = false;
  #error: Error | undefined;

  constructor(options: RouterOptions) {
    this.#options = options;
    this.#random = makeRandom(options.seed).fork('messages');
    this.#services = createServices(this.#random);
    this.#nodes = new Map(options.nodes.map((node) => [node, undefined]));
    const isUnused = (): boolean => this.#hasServed && this.#routed.betweenNodes === 0;
    this.links = new MessageLinks(options.nodes, this.#random, isUnused);
  }

  get error(): Error | undefined {
    return this.#error;
  }

  /** Connects a new process of a node. Its first line of input is `init`. */
  connect(node: NodeId, input: Writable, output: Readable): Disposable {
    const pipe = new MessagePipe(input, output, {
      onMessage: (envelope, line) => this.#route(node, envelope, line),
      onInvalidLine: (problem, line) => this.#reject(node, problem, line),
    });
    const connected: ConnectedNode = { pipe };
    this.#nodes.set(node, connected);
    const init = { type: 'init', node_id: node, node_ids: this.#options.nodes };
    void this.#send(node, GONG_CLIENT, init, INIT_TIMEOUT_NS).then((outcome) => {
      connected.initResponse = outcome;
    });
    return {
      [Symbol.dispose]: () => {
        if (this.#nodes.get(node) === connected) this.#nodes.set(node, undefined);
      },
    };
  }

  initResponse(node: NodeId): RequestOutcome | undefined {
    return this.#nodes.get(node)?.initResponse;
  }

  async request(
    node: NodeId,
    client: string,
    body: MessageBody,
    timeoutNs: number,
  ): Promise<RequestOutcome> {
    if (this.initResponse(node) === undefined) {
      const state = this.#nodes.get(node) === undefined ? 'down' : 'starting';
      return { type: 'unsent', error: `the node is ${state}` };
    }
    if (body['type'] === 'status') return this.#send(node, client, body, timeoutNs);
    this.#routed.operations++;
    const outcome = await this.#send(node, client, body, timeoutNs);
    this.#hasServed ||= outcome.type === 'response' && outcome.body['type'] !== 'error';
    return outcome;
  }

  countMessages(): MessageCounts {
    return { ...this.#ignored, routed: { ...this.#routed } };
  }

  /** Ignores all further output, which stopping nodes may still print. */
  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#requests.abandon('the cluster has stopped');
  }

  #send(node: NodeId, client: string, body: MessageBody, timeoutNs: number) {
    return this.#requests.request(client, timeoutNs, (msgId) => {
      const message = { id: ++this.#lastId, src: client, dest: node };
      const line = JSON.stringify({ ...message, body: { ...body, msg_id: msgId } });
      return this.#deliver(this.#options.clock.now(), client, node, line);
    });
  }

  /** Forwards the sender's own text, so that every number keeps its digits. */
  #route(from: string, envelope: MessageBody, text: string): void {
    if (this.#isClosed || this.#error !== undefined) return;
    const { src, dest: to, body } = envelope;
    if (typeof src !== 'string' || typeof to !== 'string' || body === undefined)
      return this.#reject(from, 'printed a message without src, dest or body', text);
    const line = 'id' in envelope ? text : `{"id":${++this.#lastId},${text.slice(1)}`;
    const sentNs = this.#options.clock.now();
    const service = this.#services.get(to);
    if (this.#nodes.has(to)) this.#routeToNode(sentNs, from, to, line);
    else if (service !== undefined && this.#services.has(src))
      this.#reject(from, 'sent a request whose src is a service', text);
    else if (service !== undefined && isMessageBody(body)) {
      this.#routed.withServices++;
      this.#afterLatency(() => {
        this.#record(sentNs, from, to, 'delivered', line);
        this.#callService(service, to, src, line);
      });
    } else if (CLIENT_NAME_PATTERN.test(to) || service !== undefined) {
      this.#record(sentNs, from, to, 'delivered', line);
      const problem = this.#requests.respond(to, body, text);
      if (problem !== undefined) this.#reject(from, problem, text);
    } else {
      const known = [...this.#nodes.keys(), ...this.#services.keys()].join(', ');
      this.#reject(from, `sent a message to neither a client nor one of ${known}`, text);
    }
  }

  #routeToNode(sentNs: number, from: string, to: string, line: string): void {
    if (from === to) return void this.#deliver(sentNs, from, to, line);
    const isBetweenNodes = this.#nodes.has(from);
    this.#routed[isBetweenNodes ? 'betweenNodes' : 'withServices']++;
    const receiver = this.#nodes.get(to);
    const drop = (fate: MessageFate): void => {
      if (isBetweenNodes) this.#routed.dropped++;
      this.#record(sentNs, from, to, fate, line);
    };
    // A message for a killed process must not reach its successor.
    const deliver = (): void =>
      this.#nodes.get(to) === receiver && receiver?.pipe.send(line) === true
        ? this.#record(sentNs, from, to, 'delivered', line)
        : drop('down');
    this.#afterLatency(() => {
      if (isBetweenNodes) this.links.transmit(from, to, { bytes: line.length, deliver, drop });
      else deliver();
    });
  }

  #callService(service: Service, name: string, client: string, line: string): void {
    const request = parseExactBody(line, keepDigits);
    const body = { ...service(client, request), in_reply_to: request['msg_id'] };
    const envelope = { src: name, dest: client, body };
    this.#route(name, envelope, JSON.stringify(envelope));
  }

  #deliver(sentNs: number, from: string, to: string, line: string): boolean {
    const isDelivered = this.#nodes.get(to)?.pipe.send(line) === true;
    this.#record(sentNs, from, to, isDelivered ? 'delivered' : 'down', line);
    return isDelivered;
  }

  #afterLatency(act: () => void): void {
    const { meanNs = 0, distribution } = this.#options.latency ?? {};
    if (meanNs === 0) return act();
    const share = this.#random.float();
    const factors = { constant: 1, uniform: 2 * share, exponential: -Math.log(1 - share) };
    setTimeout(act, (factors[distribution ?? 'constant'] * meanNs) / MILLISECOND).unref();
  }

  #record(sentNs: number, from: string, to: string, fate: MessageFate, line: string): void {
    if (this.#isClosed) return;
    const { onMessage, clock } = this.#options;
    onMessage?.({ sentNs, endedNs: clock.now(), from, to, fate, line });
  }

  #reject(sender: string, problem: string, line: string): void {
    if (this.#isClosed) return;
    this.#error ??= protocolError(`the node ${sender}`, problem, line);
    this.#requests.abandon('a node violated the protocol');
  }
}

/** Returns an object that `JSON.stringify` prints as these digits. */
function keepDigits(digits: string): unknown {
  return (JSON as JSON & { rawJSON(text: string): unknown }).rawJSON(digits);
}
