import type { Client, Completion, Invocation } from '../../contracts/client.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { ClientDependencies } from './ports.ts';

/**
 * A client that performs one operation at a time, with a connection to each node that it uses.
 * After an operation of unknown outcome it closes its connections and continues under a new process
 * id, because the old process may still have that operation in flight.
 */
export class LogicalClient implements AsyncDisposable {
  readonly #ports: ClientDependencies;
  readonly #chooseNode: (invocation: Invocation) => NodeId;
  /** The step between this client's process ids. It equals the client count, so ids are unique. */
  readonly #stride: number;
  #process: number;
  #clients = new Map<NodeId, Client>();

  constructor(
    ports: ClientDependencies,
    chooseNode: (invocation: Invocation) => NodeId,
    process: number,
    stride: number,
  ) {
    this.#ports = ports;
    this.#chooseNode = chooseNode;
    this.#process = process;
    this.#stride = stride;
  }

  /** The process id that the next operation will carry. */
  get process(): number {
    return this.#process;
  }

  /**
   * Performs one operation and records its invocation and completion. Never retries. An error that
   * the client throws is a bug in Gong. It propagates, and the operation stays open in the history
   * because its outcome is unknown.
   *
   * @param intendedNs - when the operation was meant to start; by default now
   */
  async perform(invocation: Invocation, intendedNs?: number): Promise<Completion> {
    const { recorder, deadlineNs } = this.#ports;
    const node = this.#chooseNode(invocation);
    const client = this.#getConnection(node);
    const started = recorder.invoke({ process: this.#process, node, invocation, intendedNs });
    const completion = await client.invoke(invocation, deadlineNs);
    recorder.complete(started, completion);
    if (completion.type === 'info') await this.#retireProcessId();
    return completion;
  }

  /** Continues under a new process id, on the same connections. */
  startSession(): void {
    this.#process += this.#stride;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const clients = this.#clients;
    this.#clients = new Map();
    // Close sequentially without any extra `await`: simulations depend on the microtask order.
    const errors: unknown[] = [];
    for (const client of clients.values()) {
      try {
        await client[Symbol.asyncDispose]();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw errors[0];
  }

  #getConnection(node: NodeId): Client {
    const known = this.#clients.get(node);
    if (known !== undefined) return known;
    const client = this.#ports.connect(node, this.#process);
    this.#clients.set(node, client);
    return client;
  }

  async #retireProcessId(): Promise<void> {
    this.#process += this.#stride;
    // Close the connections, so that a late response is not taken for that of the next operation.
    await this[Symbol.asyncDispose]();
  }
}
