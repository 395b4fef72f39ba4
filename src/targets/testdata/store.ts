import { decodeValue, HttpClient, type TargetDefinition } from 'gong/target';

export const target: TargetDefinition = {
  nodes: 1,
  functions: ['read', 'write'],
  promises: () => ({ consistency: 'linearizable' }),
  launch: ({ clientPort, dataDir }) => ({ command: './store', args: [`${clientPort}`, dataDir] }),
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    return (await http.request({ method: 'GET', path: '/health' }, timeoutNs)).status === 200
      ? {}
      : undefined;
  },
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke({ f, key, value }, deadlineNs) {
        const request =
          f === 'read'
            ? { method: 'GET' as const }
            : { method: 'PUT' as const, body: JSON.stringify(value) };
        const { status, body } = await http.request({ ...request, path: `/kv/${key}` }, deadlineNs);
        if (f === 'read' && status === 404) return { type: 'ok', value: null };
        if (status >= 300) return { type: 'info', error: `status ${status}` };
        return f === 'read' ? { type: 'ok', value: decodeValue(body) } : { type: 'ok' };
      },
      close: () => http.close(),
    };
  },
};
