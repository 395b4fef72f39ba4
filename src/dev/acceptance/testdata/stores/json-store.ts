import { HttpClient, type TargetDefinition } from 'gong/target';

/** Defines a store with the API of `store_api.py`. Its last argument is the launch request. */
export const defineJsonStore = (command: string, ...args: string[]): TargetDefinition => ({
  functions: ['read', 'write', 'cas'],
  hasLeader: true,
  nodes: 3,
  promises: () => ({ consistency: 'linearizable' }),
  launch: (request) => ({ command, args: [...args, JSON.stringify(request)] }),
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    return JSON.parse((await http.request({ method: 'GET', path: '/status' }, timeoutNs)).body);
  },
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke(invocation, deadlineNs) {
        const request = { method: 'POST', path: '/op', body: JSON.stringify(invocation) } as const;
        const { status, body } = await http.request(request, deadlineNs);
        if (status !== 200) return { type: status === 409 ? 'fail' : 'info', error: body };
        if (invocation.f === 'read') return { type: 'ok', value: JSON.parse(body) };
        return invocation.f === 'cas' ? { type: 'ok', applied: body === 'true' } : { type: 'ok' };
      },
      close: () => http.close(),
    };
  },
});
