import { decodeValue, HttpClient, type TargetDefinition } from 'gong/target';

export const target: TargetDefinition = {
  name: 'booking',
  functions: ['book', 'list'],
  promises: () => ({ consistency: 'linearizable' }),
  nodes: 3,
  hasLeader: true,
  needsLeader: () => true,
  electionTimeoutNsMax: () => 1e9,
  // The service keeps its data in memory, so it does not survive a kill.
  survives: ['partition', 'pause'],
  // `--set takeover=merge` fixes the bug.
  resolveSettings: (given) => ({ takeover: 'alone', ...given }),
  launch: (request) => ({ command: 'node', args: ['./service.mjs', JSON.stringify(request)] }),
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    return JSON.parse((await http.request({ method: 'GET', path: '/status' }, timeoutNs)).body);
  },
  connect(url) {
    const http = new HttpClient(url);
    return {
      // The key is the name of a show.
      async invoke(invocation, deadlineNs) {
        const request = { method: 'POST', path: '/', body: JSON.stringify(invocation) } as const;
        const { status, body } = await http.request(request, deadlineNs);
        if (status === 200) return { type: 'ok', value: decodeValue(body) };
        return { type: status === 421 ? 'fail' : 'info', error: body };
      },
      close: () => http.close(),
    };
  },
};
