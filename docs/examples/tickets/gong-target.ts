import { decodeValue, HttpClient, type TargetDefinition } from 'gong/target';

export const target: TargetDefinition = {
  name: 'tickets',
  nodes: 1,
  functions: ['buy', 'left'],
  promises: () => ({ consistency: 'linearizable' }),
  survives: ['kill', 'pause'],
  launch: ({ clientPort, dataDir }) => ({
    command: 'node',
    args: ['./service.mjs'],
    env: { PORT: `${clientPort}`, DATA_DIR: dataDir },
  }),
  probe: (url) => fetch(url).then(() => ({})),
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke({ f, key, value }, deadlineNs) {
        const request =
          f === 'buy'
            ? { method: 'POST' as const, path: `/shows/${key}?count=${Number(value)}` }
            : { method: 'GET' as const, path: `/shows/${key}` };
        const { status, body } = await http.request(request, deadlineNs);
        if (status === 200) return { type: 'ok', value: f === 'buy' ? true : decodeValue(body) };
        if (status === 409) return { type: 'ok', value: false };
        return { type: 'info', error: `status ${status}` };
      },
      close: () => http.close(),
    };
  },
};
