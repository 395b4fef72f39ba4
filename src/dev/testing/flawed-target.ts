import { fileURLToPath } from 'node:url';
import { HttpClient, type TargetDefinition } from 'gong/target';

const STORE_PROGRAM_PATH = fileURLToPath(new URL('./flawed-store.ts', import.meta.url));
const HTTP_METHOD_BY_OPERATION: Readonly<Record<string, 'GET' | 'PUT' | 'POST'>> = {
  read: 'GET',
  write: 'PUT',
  incr: 'POST',
};

/** Starts `flawed-store.ts` with the values of `--set`. The setting `cache` weakens the promise. */
export const target: TargetDefinition = {
  functions: Object.keys(HTTP_METHOD_BY_OPERATION),
  resolveSettings: (given) => given,
  promises: ({ settings }) =>
    settings['cache'] === undefined
      ? { consistency: 'linearizable' }
      : { consistency: 'weaker', note: 'a cache serves reads' },
  launch: ({ clientPort, settings }) => ({
    command: process.execPath,
    args: [STORE_PROGRAM_PATH, String(clientPort), JSON.stringify(settings)],
  }),
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    await http.request({ method: 'GET', path: '/ready' }, timeoutNs);
    return {};
  },
  connect(url, { model }) {
    const http = new HttpClient(url);
    const absent = model === 'counter' ? 0 : null;
    return {
      async invoke({ f, key = '', value }, deadlineNs) {
        const request = {
          method: HTTP_METHOD_BY_OPERATION[f] ?? 'GET',
          path: `/${encodeURIComponent(key)}`,
        };
        const { status, body } = await http.request(
          f === 'read' ? request : { ...request, body: JSON.stringify(value ?? 1) },
          deadlineNs,
        );
        if (status === 503) return { type: 'fail', error: 'overloaded' };
        if (f === 'write') return { type: 'ok' };
        return { type: 'ok', value: body === '' ? absent : JSON.parse(body) };
      },
      close: () => http.close(),
    };
  },
};
