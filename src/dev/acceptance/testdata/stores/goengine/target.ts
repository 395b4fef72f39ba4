import { HttpClient, type TargetDefinition } from 'gong/target';

/** `GOENGINE_PROGRAM` is the path of the built server. `main.go` describes the bugs. */
export const target: TargetDefinition = {
  name: 'go-engine',
  nodes: 1,
  functions: ['read', 'write'],
  survives: ['kill', 'pause', 'power'],
  valueBytesMax: 1e6,
  promises: () => ({ consistency: 'linearizable' }),
  resolveSettings: ({ bug = 'none', logBytes = '16000000' }) => ({ bug, logBytes }),
  launch: ({ clientPort, dataDir, settings }) => ({
    command: process.env['GOENGINE_PROGRAM'] ?? 'goengine',
    args: [`${clientPort}`, dataDir, settings['logBytes'] ?? '', settings['bug'] ?? ''],
  }),
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    const { status } = await http.request({ method: 'GET', path: '/' }, timeoutNs);
    return status === 200 ? {} : undefined;
  },
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke({ f, key, value }, deadlineNs) {
        const request = f === 'read' ? { method: 'GET' } : { method: 'PUT', body: `${value}` };
        const { status, body } = await http.request({ ...request, path: `/${key}` }, deadlineNs);
        if (status !== 200) return { type: 'info', error: body };
        if (f !== 'read') return { type: 'ok' };
        return { type: 'ok', value: body === '' ? null : /^\d+$/.test(body) ? Number(body) : body };
      },
      close: () => http.close(),
    };
  },
};
