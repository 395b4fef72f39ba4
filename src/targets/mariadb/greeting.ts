import type { Socket } from 'node:net';

const HEADER_BYTES = 4;
const PROTOCOL_VERSION = 10;
/** The terminator of the server's version, the connection id, the first salt and a filler. */
const BYTES_BEFORE_CAPABILITIES = 1 + 4 + 8 + 1;
const CLIENT_SSL = 0x800;

/**
 * Returns whether the server's greeting offers TLS, and leaves the greeting to the driver. A second
 * connection would be simpler, but the server blocks a host after 100 abandoned handshakes.
 */
export async function offersTls(socket: Socket): Promise<boolean> {
  const greeting = await peekPacket(socket);
  const at = greeting.indexOf(0, HEADER_BYTES) + BYTES_BEFORE_CAPABILITIES;
  // The driver reports any other packet as an error.
  if (greeting[HEADER_BYTES] !== PROTOCOL_VERSION || at + 2 > greeting.length) return true;
  return (greeting.readUInt16LE(at) & CLIENT_SSL) !== 0;
}

function peekPacket(socket: Socket): Promise<Buffer> {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  let received = Buffer.alloc(0);
  const onClose = (): void => reject(new Error('the server closed the connection'));
  const onReadable = (): void => {
    const chunk: Buffer | null = socket.read();
    if (chunk !== null) received = Buffer.concat([received, chunk]);
    if (received.length < HEADER_BYTES) return;
    if (received.length < HEADER_BYTES + received.readUIntLE(0, 3)) return;
    socket.off('readable', onReadable).off('error', reject).off('close', onClose);
    socket.unshift(received);
    resolve(received);
  };
  socket.on('readable', onReadable).on('error', reject).on('close', onClose);
  return promise;
}
