import net from 'node:net';

/** A connection that stays open this long counts as a hang of the node. */
const HANG_TIMEOUT_MS = 20_000;

/**
 * Sends the bytes on a new connection, and returns the response once the connection closes.
 *
 * @param quietMs - the idle time before this side closes; 0 if no response is expected
 * @throws if the node does not close the connection
 */
export async function sendOnNewConnection(
  port: number,
  bytes: Uint8Array,
  quietMs: number,
): Promise<string> {
  const socket = net.connect({ port, host: '127.0.0.1', noDelay: true });
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const hang = setTimeout(
    () => reject(new Error('the node keeps a connection open')),
    HANG_TIMEOUT_MS,
  );
  let response = '';
  socket.on('data', (chunk: Buffer) => (response += chunk.toString('latin1')));
  // The node may close the connection while bytes are still being sent.
  socket.on('error', () => socket.destroy());
  socket.on('close', () => resolve());
  socket.write(bytes);
  if (quietMs === 0) socket.end();
  else socket.setTimeout(quietMs, () => socket.end());
  try {
    await promise;
  } finally {
    clearTimeout(hang);
    socket.destroy();
  }
  return response;
}
