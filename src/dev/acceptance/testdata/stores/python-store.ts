import { type Answer, HttpClient, type TargetDefinition } from 'gong/target';

/** Defines the target of a Python program in this folder that uses `store_api.py`. */
export function definePythonStore(program: string): TargetDefinition {
  return {
    functions: ['read', 'write', 'cas'],
    hasLeader: true,
    nodes: 3,
    promises: () => ({ consistency: 'linearizable' }),
    launch: (request) => ({
      command: '/usr/bin/python3',
      args: ['-B', `${import.meta.dirname}/${program}`, JSON.stringify(request)],
    }),
    async probe(url, timeoutNs) {
      await using http = new HttpClient(url);
      return JSON.parse((await http.request({ method: 'GET', path: '/status' }, timeoutNs)).body);
    },
    connect(url) {
      const http = new HttpClient(url);
      return {
        async invoke(invocation, deadlineNs): Promise<Answer> {
          const request = {
            method: 'POST',
            path: '/op',
            body: JSON.stringify(invocation),
          } as const;
          const { status, body } = await http.request(request, deadlineNs);
          if (status !== 200) return { type: status === 409 ? 'fail' : 'info', error: body };
          if (invocation.f === 'read') return { type: 'ok', value: JSON.parse(body) };
          return invocation.f === 'cas' ? { type: 'ok', applied: body === 'true' } : { type: 'ok' };
        },
        close: () => http.close(),
      };
    },
  };
}
