import { HttpClient, type TargetDefinition } from 'gong/target';

/** Debian's unchanged `dqlite-demo`, for `--cluster netns`. It reports errors with status 200. */
export const target: TargetDefinition = {
  functions: ['read', 'write'],
  nodes: 3,
  promises: () => ({ consistency: 'linearizable' }),
  launch({ node, host, clientPort, peerPort, dataDir, peers: [first] }) {
    const args = [`--api=${host}:${clientPort}`, `--db=${host}:${peerPort}`, `--dir=${dataDir}`];
    const join = node === 'n1' ? [] : [`--join=${first?.host}:${first?.port}`];
    // Nodes that create the demo's table at the same time exit with "database is locked".
    const delayed = ['-c', `sleep ${Number(node.slice(1)) / 2}; exec "$@"`, 'sh', 'dqlite-demo'];
    const restart = { command: 'dqlite-demo', args };
    return { command: 'sh', args: [...delayed, ...args, ...join], restart };
  },
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    const { body } = await http.request({ method: 'GET', path: '/absent' }, timeoutNs);
    return body.includes('no rows') ? {} : undefined;
  },
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke({ f, key, value }, deadlineNs) {
        const write = f === 'write' && ({ method: 'PUT', body: JSON.stringify(value) } as const);
        const request = { method: 'GET', path: `/${key}`, ...write } as const;
        const { status, body } = await http.request(request, deadlineNs);
        if (f === 'read' && body.includes('no rows')) return { type: 'ok', value: null };
        if (status !== 200 || body.startsWith('Error')) return { type: 'info', error: body };
        return f === 'read' ? { type: 'ok', value: JSON.parse(body) } : { type: 'ok' };
      },
      close: () => http.close(),
    };
  },
};
