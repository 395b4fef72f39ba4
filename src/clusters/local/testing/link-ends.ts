import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, vi } from 'vitest';
import { defined } from '../../../lib/assert.ts';
import { LinkProxy } from '../link-proxy.ts';
import { claimPorts } from '../ports.ts';
import { HOST } from '../protocol.ts';

/** One end of a test connection, which records everything that it receives. */
export class RecordingSocket {
  readonly socket: Socket;
  readonly #hash = createHash('sha256');
  bytes = 0;
  text = '';
  hasFin = false;
  error: string | undefined;
  isClosed = false;

  constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.bytes += chunk.length;
      this.#hash.update(chunk);
      if (this.bytes < 1000) this.text += chunk.toString();
    });
    socket.on('end', () => (this.hasFin = true));
    socket.on('error', (error: NodeJS.ErrnoException) => (this.error = error.code));
    socket.on('close', () => (this.isClosed = true));
  }

  digest(): string {
    return this.#hash.copy().digest('hex');
  }
}

/** Listens on the peer port of the destination node and records each connection. */
export async function startRecordingServer(
  port: number,
): Promise<{ ends: RecordingSocket[]; close: () => void }> {
  const ends: RecordingSocket[] = [];
  const server = createServer({ allowHalfOpen: true }, (socket) =>
    ends.push(new RecordingSocket(socket)),
  );
  server.listen(port, HOST);
  await once(server, 'listening');
  const close = (): void => {
    server.close();
    for (const end of ends) end.socket.destroy();
  };
  onTestFinished(close);
  return { ends, close };
}

/** Connects to a link as the source node would. */
export async function connectToLinkPort(port: number): Promise<RecordingSocket> {
  const socket = connect({ host: HOST, port, allowHalfOpen: true });
  const end = new RecordingSocket(socket);
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  return end;
}

/** A proxy and the server behind it, both closed at the end of the test. */
export interface TestLinkFixture {
  readonly port: number;
  readonly targetPort: number;
  readonly server: { readonly ends: readonly RecordingSocket[]; readonly close: () => void };
  readonly proxy: LinkProxy;
}

export async function createTestLinkFixture(roundTripNs: number = 0): Promise<TestLinkFixture> {
  const claimed = await claimPorts(2);
  onTestFinished(() => claimed[Symbol.asyncDispose]());
  const [port = 0, targetPort = 0] = claimed.ports;
  const server = await startRecordingServer(targetPort);
  const proxy = await LinkProxy.listen({ port, targetPort, roundTripNs });
  onTestFinished(() => proxy[Symbol.asyncDispose]());
  return { port, targetPort, server, proxy };
}

export function waitForAssertion(assertion: () => void): Promise<void> {
  return vi.waitFor(assertion, { timeout: 30_000, interval: 5 });
}

/** Connects through the link and exchanges one message in each direction. */
export async function connectThrough(
  link: TestLinkFixture,
): Promise<{ from: RecordingSocket; to: RecordingSocket }> {
  const index = link.server.ends.length;
  const from = await connectToLinkPort(link.port);
  await waitForAssertion(() => expect(link.server.ends.length).toBe(index + 1));
  const to = defined(link.server.ends[index], 'the server accepted the connection');
  from.socket.write('hello');
  to.socket.write('welcome');
  await waitForAssertion(() => expect([to.text, from.text]).toEqual(['hello', 'welcome']));
  return { from, to };
}

/** Runs round trips through another link, so that any data that could cross a proxy has crossed. */
export async function waitForInFlightData(): Promise<void> {
  const link = await createTestLinkFixture();
  const { from, to } = await connectThrough(link);
  to.socket.on('data', (chunk) => to.socket.write(chunk));
  for (let i = 1; i <= 20; i++) {
    const before = from.bytes;
    from.socket.write('x');
    await waitForAssertion(() => expect(from.bytes).toBe(before + 1));
  }
}
