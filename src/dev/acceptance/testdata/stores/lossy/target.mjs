import { HttpClient } from 'gong/target';

export const target = {
  name: 'lossy',
  nodes: 1,
  functions: 'read write cas get put delete append add incr enqueue dequeue txn'.split(' '),
  resolveSettings: (given) => ({ bug: 'none', windowMs: '1000', ...given }),
  promises: ({ settings: { windowMs } }) => ({
    consistency: 'linearizable',
    isolation: 'strict-serializable',
    models:
      'register cas-register kv set counter queue append-list txn-kv list-append rw-transactions'.split(
        ' ',
      ),
    weaknesses: [
      {
        allows: ['lost-write', 'dirty-read', 'duplicate'],
        note: 'a crash loses the last 300 ms',
        faults: ['kill'],
        windowNs: windowMs === 'none' ? undefined : windowMs * 1e6,
      },
    ],
  }),
  launch: ({ clientPort, dataDir, settings }) => ({
    command: process.execPath,
    args: [`${import.meta.dirname}/node.mjs`, `${clientPort}`, dataDir, JSON.stringify(settings)],
  }),
  async probe(url, timeoutNs) {
    const client = new HttpClient(url);
    const { status } = await client
      .request({ method: 'GET', path: '/' }, timeoutNs)
      .finally(() => void client.close());
    return status === 200 ? {} : undefined;
  },
  connect(url, { model }) {
    const client = new HttpClient(url);
    return {
      async invoke(call, deadlineNs) {
        const request = { method: 'POST', path: '/', body: JSON.stringify({ ...call, model }) };
        const { status, body } = await client.request(request, deadlineNs);
        return status === 200
          ? { type: 'ok', applied: true, ...JSON.parse(body) }
          : { type: 'info', error: body };
      },
      close: () => client.close(),
    };
  },
};
