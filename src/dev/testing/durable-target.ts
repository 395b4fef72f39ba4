import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { TargetDefinition } from 'gong/target';

const STORE_PROGRAM_PATH = fileURLToPath(new URL('./durable-store.ts', import.meta.url));

interface StoreResponse {
  readonly type: 'ok';
}

/** A connection with one request at a time. */
function openConnection(url: string) {
  const socket = connect({ host: '127.0.0.1', port: Number(new URL(url).port), noDelay: true });
  let pending: PromiseWithResolvers<StoreResponse> | undefined;
  socket.on('close', () => pending?.reject(new Error('the connection closed')));
  createInterface({ input: socket })
    .on('error', (error) => pending?.reject(error))
    .on('line', (line) => pending?.resolve(JSON.parse(line)));
  return {
    isClosed: () => socket.destroyed,
    close: () => void socket.destroy(),
    call(request: object, timeoutNs: number): Promise<StoreResponse> {
      pending = Promise.withResolvers();
      const timer = setTimeout(() => socket.destroy(), timeoutNs / 1e6);
      socket.write(`${JSON.stringify(request)}\n`);
      return pending.promise.finally(() => clearTimeout(timer));
    },
  };
}

/** Starts `durable-store.ts` with the values of `--set`. */
export const target: TargetDefinition = {
  functions: ['read', 'write', 'cas', 'add', 'txn'],
  nodes: 1,
  resolveSettings: (given) => given,
  promises: () => ({
    consistency: 'linearizable',
    models: ['register', 'cas-register', 'set', 'list-append', 'rw-transactions'],
  }),
  launch: ({ clientPort, dataDir, settings }) => ({
    command: process.execPath,
    args: [STORE_PROGRAM_PATH, String(clientPort), dataDir, JSON.stringify(settings)],
  }),
  async probe(url, timeoutNs) {
    const connection = openConnection(url);
    await connection.call({ f: 'ping' }, timeoutNs).finally(connection.close);
    return {};
  },
  connect(url, { model }) {
    const absent = model === 'set' || model === 'list-append' ? [] : null;
    let connection: ReturnType<typeof openConnection> | undefined;
    return {
      invoke({ f, key, value }, deadlineNs) {
        if (connection?.isClosed() !== false) connection = openConnection(url);
        return connection.call({ f, key, value, absent }, deadlineNs);
      },
      close: () => connection?.close(),
    };
  },
};
