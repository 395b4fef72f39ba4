import { HttpClient } from 'gong/target';

export const target = {
  name: 'throttled',
  nodes: 1,
  functions: ['read', 'write', 'scan'],
  resolveSettings: (given) => given,
  promises: () => ({ consistency: 'linearizable' }),
  probe: async (url) => ((await fetch(url)).ok ? {} : undefined),
  launch: ({ clientPort, settings }) => ({
    command: process.execPath,
    args: ['./node.mjs', String(clientPort), JSON.stringify(settings)],
  }),
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke(invocation, deadlineNs) {
        const request = { method: 'POST', path: '/', body: JSON.stringify(invocation) };
        return { type: 'ok', value: JSON.parse((await http.request(request, deadlineNs)).body) };
      },
      close: () => http.close(),
    };
  },
};
