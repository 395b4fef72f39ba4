import { onTestFinished } from 'vitest';
import { startRawServer } from '../../testing/raw-server.ts';
import { isErrorReply, readReply, type Reply } from '../reply.ts';

/** Returns undefined for a command that the server does not know. */
export type FakeHandler = (command: readonly string[]) => Reply | undefined;

export interface FakeServer extends AsyncDisposable {
  readonly url: string;
  readonly address: string;
  /** Each command so far, with spaces between its arguments. */
  readonly commands: string[];
  handle: FakeHandler;
}

/** Starts a server with Redis's protocol, which ends with the test. */
export async function startFakeServer(handle: FakeHandler = () => undefined): Promise<FakeServer> {
  const raw = await startRawServer((socket) => {
    let received = Buffer.alloc(0);
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      for (
        let frame = readReply(received);
        typeof frame === 'object';
        frame = readReply(received)
      ) {
        received = received.subarray(frame.bytes);
        const command = Array.isArray(frame.reply) ? frame.reply.map(String) : [];
        server.commands.push(command.join(' '));
        const fallback = command[0] === 'PING' ? 'PONG' : { refusal: 'ERR unknown command' };
        const reply = server.handle(command);
        socket.write(encodeReply(reply === undefined ? fallback : reply));
      }
    });
  });
  const address = new URL(raw.url).host;
  const dispose = async (): Promise<void> => raw[Symbol.asyncDispose]();
  const server: FakeServer = {
    url: `redis://${address}`,
    address,
    commands: [],
    handle,
    [Symbol.asyncDispose]: dispose,
  };
  onTestFinished(dispose);
  return server;
}

function encodeReply(reply: Reply): string {
  if (reply === null) return '$-1\r\n';
  if (typeof reply === 'number') return `:${reply}\r\n`;
  if (typeof reply === 'string') return `$${Buffer.byteLength(reply)}\r\n${reply}\r\n`;
  if (isErrorReply(reply)) return `-${reply.refusal}\r\n`;
  return `*${reply.length}\r\n${reply.map(encodeReply).join('')}`;
}
