import { HttpClient, type TargetDefinition } from 'gong/target';
import { fileURLToPath } from 'node:url';
import { Kind } from './store-kind';

export const target: TargetDefinition = {
  functions: Object.values(Kind),
  promises: () => ({ consistency: 'linearizable' }),
  launch: ({ clientPort }) => ({
    command: 'node',
    args: [fileURLToPath(new URL('store.mjs', import.meta.url)), String(clientPort)],
  }),
  async probe(url, timeoutNs) {
    const http = new HttpClient(url);
    const { status } = await http.request({ method: 'GET', path: '/ready' }, timeoutNs);
    await http.close();
    return status === 200 ? {} : undefined;
  },
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke({ f, key = '', value }, deadlineNs) {
        const path = `/${encodeURIComponent(key)}`;
        if (f === 'read') {
          const { body } = await http.request({ method: 'GET', path }, deadlineNs);
          return { type: 'ok', value: JSON.parse(body) };
        }
        await http.request({ method: 'PUT', path, body: JSON.stringify(value) }, deadlineNs);
        return { type: 'ok' };
      },
      close: () => http.close(),
    };
  },
};
