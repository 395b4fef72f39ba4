import { once } from 'node:events';
import { connect, type NetConnectOpts } from 'node:net';

export interface Rpc extends Disposable {
  /** Sends one request at a time. Rejects after an error response, and when the time has passed. */
  call<T>(method: string, params: readonly unknown[], timeoutNs: number): Promise<T>;
}

/** Opens a connection for JSON-RPC 1.0, whose messages have no delimiter (RFC 7047). */
export async function openRpc(address: NetConnectOpts): Promise<Rpc> {
  const socket = connect(address).setNoDelay(true).setEncoding('utf8');
  await once(socket, 'connect');
  let pending: { resolve(result: unknown): void; reject(error: Error): void } | undefined;
  let received = '';
  socket.on('error', (error) => pending?.reject(error));
  socket.on('close', () => pending?.reject(new Error('the connection was closed')));
  socket.on('data', (chunk: string) => {
    received += chunk;
    for (let end = findEnd(received); end > 0; end = findEnd(received)) {
      const { id, method, params, result, error } = JSON.parse(received.slice(0, end));
      received = received.slice(end);
      if (method === 'echo') socket.write(JSON.stringify({ id, result: params, error: null }));
      else if (error) pending?.reject(new Error(JSON.stringify(error)));
      else pending?.resolve(result);
    }
  });
  return {
    async call<T>(method: string, params: readonly unknown[], timeoutNs: number) {
      if (socket.destroyed) throw new Error('the connection was closed');
      const response = Promise.withResolvers();
      pending = response;
      using _timer = setTimeout(() => socket.destroy(new Error('timed out')), timeoutNs / 1e6);
      socket.write(JSON.stringify({ id: 0, method, params }));
      return (await response.promise) as T;
    },
    [Symbol.dispose]: () => void socket.destroy(),
  };
}

/** Returns the length of the first JSON object, or 0 while it is incomplete. */
function findEnd(text: string): number {
  let depth = 0;
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]+|\\.)*"?|[{}]/g)) {
    if (token === '{') depth++;
    else if (token === '}' && --depth === 0) return index + 1;
  }
  return 0;
}
