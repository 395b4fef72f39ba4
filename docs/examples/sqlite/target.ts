import { HttpClient, type TargetDefinition } from 'gong/target';

/** SQLite in one process, or with `--nodes 3` in three processes that open one file. */
export const target: TargetDefinition = {
  name: 'sqlite',
  nodes: 1,
  sharesDataDir: true,
  functions: ['read', 'write', 'cas'],
  valueBytesMax: 1_000_000,
  survives: ['kill', 'pause', 'power', 'disk'],
  promises: () => ({ consistency: 'linearizable' }),
  // With synchronous=normal, a power failure loses acknowledged writes.
  resolveSettings: ({ journal = 'wal', synchronous = 'extra' }) => ({ journal, synchronous }),
  launch: ({ clientPort, dataDir, settings: { journal = '', synchronous = '' } }) => ({
    command: process.execPath,
    args: ['./server.mjs', `${clientPort}`, `${dataDir}/db`, journal, synchronous],
  }),
  probe: (url) => fetch(url).then(() => ({})),
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke(call, deadlineNs) {
        const request = { method: 'POST', path: '/', body: JSON.stringify(call) } as const;
        return JSON.parse((await http.request(request, deadlineNs)).body);
      },
      close: () => http.close(),
    };
  },
};
