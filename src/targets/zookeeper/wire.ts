import { connect, type Socket } from 'node:net';

const DEFAULT_CLIENT_PORT = 2181;
/** ZooKeeper's default limit is 1 MiB, so a far larger response is from another kind of server. */
const RESPONSE_BYTES_MAX = 16 * 1024 * 1024;

/** A socket to one server. Deadlines are `performance.now()` times. */
export class ServerSocket implements Disposable {
  readonly #socket: Socket;
  #received: Buffer = Buffer.alloc(0);
  /** The reason that the socket is closed. */
  #closeReason: string | undefined;
  #hasEnded = false;
  #wake: () => void = () => {};

  /** @param url - such as `zk://127.0.0.1:2181`; the scheme is ignored */
  constructor(url: string) {
    const { hostname, port } = new URL(url);
    const host = hostname.replace(/^\[|\]$/g, '');
    this.#socket = connect({ host, port: Number(port || DEFAULT_CLIENT_PORT), noDelay: true })
      .on('data', (chunk: Buffer) => {
        this.#received = Buffer.concat([this.#received, chunk]);
        if (this.#received.length > RESPONSE_BYTES_MAX) this.#close('the response is too long');
        this.#wake();
      })
      .on('error', (error) => this.#close(error.message || error.name))
      .on('end', () => {
        this.#hasEnded = true;
        this.#close('the server closed the connection');
      });
  }

  get isOpen(): boolean {
    return this.#closeReason === undefined;
  }

  send(bytes: Buffer | string): void {
    this.#socket.write(bytes);
  }

  /** Returns the next packet without its length prefix. Rejects on timeout or disconnect. */
  async readPacket(endMs: number): Promise<Buffer> {
    await this.#waitUntil(() => this.#received.length >= 4, endMs);
    const end = 4 + this.#received.readUInt32BE();
    if (end > RESPONSE_BYTES_MAX) throw new Error('the response is not from ZooKeeper');
    await this.#waitUntil(() => this.#received.length >= end, endMs);
    const packet = this.#received.subarray(4, end);
    this.#received = this.#received.subarray(end);
    return packet;
  }

  /** Returns everything that the server sends before it closes the connection. */
  async readUntilClosed(endMs: number): Promise<string> {
    await this.#waitUntil(() => this.#hasEnded, endMs);
    return this.#received.toString();
  }

  [Symbol.dispose](): void {
    this.#close('the client closed the connection');
  }

  async #waitUntil(holds: () => boolean, endMs: number): Promise<void> {
    const leftMs = Math.max(0, endMs - performance.now());
    using _timer = setTimeout(() => this.#close('timed out waiting for a response'), leftMs);
    while (!holds()) {
      if (this.#closeReason !== undefined) throw new Error(this.#closeReason);
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  #close(why: string): void {
    this.#closeReason ??= why;
    this.#socket.destroy();
    this.#wake();
  }
}
