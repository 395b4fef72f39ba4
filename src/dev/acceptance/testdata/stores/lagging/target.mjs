import { HttpClient } from 'gong/target';

export const target = {
  name: 'lagging',
  nodes: 2,
  functions: ['read', 'write'],
  resolveSettings: (given) => ({ lagMs: '0', ...given }),
  promises: () => ({ consistency: 'weaker', note: 'the replica lags' }),
  launch: ({ node, nodes, clientPort, settings }) => ({
    command: process.execPath,
    args: [
      './node.mjs',
      String(clientPort),
      node === 'n1' ? 'leader' : 'follower',
      `http://127.0.0.1:${nodes[1].clientPort}`,
      settings.lagMs,
    ],
  }),
  async probe(url, timeoutNs) {
    const http = new HttpClient(url);
    try {
      const { body: role } = await http.request({ method: 'GET', path: '/role' }, timeoutNs);
      return { role, isReadOnly: role === 'follower' };
    } finally {
      await http.close();
    }
  },
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke({ f, key, value }, deadlineNs) {
        const request =
          f === 'read' ? { method: 'GET' } : { method: 'PUT', body: JSON.stringify(value) };
        const { status, body } = await http.request({ ...request, path: `/${key}` }, deadlineNs);
        if (status === 403) return { type: 'fail', error: 'the node is read-only' };
        return f === 'read' ? { type: 'ok', value: JSON.parse(body) } : { type: 'ok' };
      },
      close: () => http.close(),
    };
  },
};
