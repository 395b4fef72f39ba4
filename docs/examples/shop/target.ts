import { decodeValue, HttpClient, type TargetDefinition } from 'gong/target';

export const target: TargetDefinition = {
  name: 'shop',
  nodes: 3,
  uses: { db: { target: 'postgres', init: './schema.sql' }, cache: { target: 'redis' } },
  launch: ({ clientPort, uses: { db, cache }, settings: { bug = '' } }) => ({
    command: 'node',
    args: ['./shop.mjs'],
    env: { PORT: `${clientPort}`, DATABASE_URL: db.url, REDIS_URL: cache.url, BUG: bug },
  }),
  resolveSettings: ({ bug = 'none' }) => ({ bug }),
  functions: ['pay', 'transfer', 'raisePrice', 'price', 'invoice', 'books'],
  promises: () => ({ consistency: 'linearizable' }),
  probe: (url) => fetch(url).then(() => ({})),
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke(call, deadlineNs) {
        const request = { method: 'POST', path: '/', body: JSON.stringify(call) } as const;
        const { status, body } = await http.request(request, deadlineNs);
        if (status === 200) return { type: 'ok', value: decodeValue(body) };
        return { type: status === 409 ? 'fail' : 'info', error: body };
      },
      close: () => http.close(),
    };
  },
};
