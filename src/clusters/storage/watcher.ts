import { once } from 'node:events';
import { closeSync, writeSync } from 'node:fs';
import {
  MessageChannel,
  type MessagePort,
  receiveMessageOnPort,
  Worker,
} from 'node:worker_threads';
import type { NodeId } from '../../contracts/names.ts';
import type {
  ExitDoubt,
  WatcherGreeting,
  WatcherMessage,
  WatcherRequest,
  WatcherResponse,
  WatcherSetup,
} from './protocol.ts';

/**
 * Watches the file operations of nodes from a thread. It must run in the parent of the nodes,
 * because Linux may let only an ancestor read the memory of a process.
 */
export class StorageWatcher implements AsyncDisposable {
  readonly greeting: WatcherGreeting;
  readonly #thread: Worker;
  readonly #ended: Promise<unknown>;
  readonly #waiting: PromiseWithResolvers<WatcherResponse>[] = [];
  readonly #doubts: MessagePort;
  readonly #doubtfulNodes = new Set<NodeId>();
  #failure: Error | undefined;

  private constructor(
    thread: Worker,
    greeting: WatcherGreeting,
    doubts: MessagePort,
    onFailure: (error: Error) => void,
  ) {
    this.#doubts = doubts.on('message', (doubt: ExitDoubt) => this.#recordDoubt(doubt));
    this.#thread = thread;
    this.greeting = greeting;
    this.#ended = new Promise((resolve) => thread.once('exit', resolve));
    thread.on('message', (message: WatcherMessage) => {
      const waiting = this.#waiting.shift();
      if ('response' in message) waiting?.resolve(message.response);
      else if ('error' in message) waiting?.reject(new Error(message.error));
    });
    thread.on('error', (error: Error) => {
      this.#failure = error;
      for (const { reject } of this.#waiting.splice(0)) reject(error);
      onFailure(error);
    });
  }

  /** @param onFailure - called if the thread fails. Every filtered call of the nodes then fails too */
  static async start(
    setup: WatcherSetup,
    onFailure: (error: Error) => void,
  ): Promise<StorageWatcher> {
    const { port1, port2 } = new MessageChannel();
    const thread = new Worker(new URL('./watcher-thread.ts', import.meta.url), {
      workerData: { ...setup, doubts: port2 },
      transferList: [port2],
      execArgv: ['--no-warnings'],
      trackUnmanagedFds: false,
    });
    const [greeting] = (await once(thread, 'message')) as [WatcherGreeting];
    return new StorageWatcher(thread, greeting, port1, onFailure);
  }

  /** Returns whether the node, which has just exited, may have got an EINTR from the filter. */
  mayHaveCausedExit(node: NodeId): boolean {
    for (let next; (next = receiveMessageOnPort(this.#doubts)) !== undefined;)
      this.#recordDoubt(next.message as ExitDoubt);
    return this.#doubtfulNodes.has(node);
  }

  async request(request: WatcherRequest): Promise<WatcherResponse> {
    if (this.#failure !== undefined) throw this.#failure;
    const waiting = Promise.withResolvers<WatcherResponse>();
    this.#waiting.push(waiting);
    this.#thread.postMessage(request, []);
    this.#wakeThread();
    return waiting.promise;
  }

  /** The nodes must have exited. */
  async [Symbol.asyncDispose](): Promise<void> {
    // A wake-up without a request ends the thread.
    if (this.#failure === undefined) this.#wakeThread();
    this.#failure = new Error('the cluster has been stopped');
    await this.#ended;
    closeSync(this.greeting.socket);
  }

  #recordDoubt({ node, mayHaveCausedExit }: ExitDoubt): void {
    if (mayHaveCausedExit) this.#doubtfulNodes.add(node);
    else this.#doubtfulNodes.delete(node);
  }

  #wakeThread(): void {
    writeSync(this.greeting.socket, '.');
  }
}
