import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { performRun } from '../../experiments/run/run.ts';

const gong = (args: readonly string[]) => runWithCapturedOutput(args, performRun);

const HTTP_CLIENT_URL = new URL('../../targets/http/http-client.ts', import.meta.url);

const TARGET_FILE = `
import { HttpClient } from '${HTTP_CLIENT_URL.href}';
export const target = {
  functions: ['read', 'write'],
  promises: () => ({ consistency: 'weaker', allows: ['stale-read'], note: 'replicas lag' }),
  probe: async () => ({}),
  connect(url) {
    const http = new HttpClient(url, { followRedirects: true });
    return {
      async invoke({ f, key, value }, deadlineNs) {
        const how = f === 'read' ? { method: 'GET' } : { method: 'PUT', body: JSON.stringify(value) };
        const { body } = await http.request({ ...how, path: '/' + key }, deadlineNs);
        return { type: 'ok', value: JSON.parse(body) };
      },
      close: () => http.close(),
    };
  },
};`;

/** With fewer writes, a probe proves nothing for that reason alone. */
const WRITES_MIN = 10;

/**
 * Probes a primary and a replica without data, and then measures the stored run. On a busy machine,
 * a probe that completes too few writes is repeated with a longer duration.
 */
async function probe(replica: 'redirects' | 'forwards', seconds = 2) {
  await using owned = new AsyncDisposableStack();
  const listen = async (listener: RequestListener): Promise<string> => {
    const server = owned.use(createServer(listener)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  };
  const values = new Map<string | undefined, string>();
  const serve: RequestListener = (request, response) =>
    void text(request).then((body) => {
      if (request.method === 'PUT') values.set(request.url, body);
      return response.end(values.get(request.url) ?? 'null');
    });
  const primary = await listen(serve);
  const redirect: RequestListener = ({ url }, response) =>
    void response.writeHead(307, { location: `${primary}${url}` }).end();
  const second = await listen(replica === 'forwards' ? serve : redirect);
  const project = owned.use(new ScratchProject());
  const limit = ['--threshold', 'staleness(max) < 1s'];
  const results = join(project.root, 'results');
  const live = await gong([
    'stale',
    '--target',
    project.write('store.mjs', TARGET_FILE),
    '--endpoints',
    `${primary},${second}`,
    '--duration',
    `${seconds}s`,
    '--results-dir',
    results,
    ...limit,
  ]);
  const writes = project.read('results/latest/history.jsonl').match(/"type":"ok".*"f":"write"/g);
  if ((writes?.length ?? 0) < WRITES_MIN && seconds < 30) return await probe(replica, 4 * seconds);
  const summary = project.read('results/latest/stale.md');
  const stored = await gong(['stale', join(results, 'latest'), '--json', ...limit]);
  return { live, summary, stored: { ...stored, json: JSON.parse(stored.stdout) as unknown } };
}

test('a limit is not proven if a replica redirects all reads', async () => {
  const { live, summary, stored } = await probe('redirects');
  expect(live.stdout).toMatch(/^n2 served no read, and redirected \d+/);
  expect(live.stdout).toContain('no read on n1 missed a write\nread mode: default\n');
  expect(live.stdout).toMatch(/NOT PROVEN[^]*n2 served\s+no\s+read/);
  expect(summary).toMatch(/n2 served no read[^]*read mode: default/);
  expect(stored.json).toMatchObject({
    readMode: 'default',
    unserved: [{ node: 'n2' }],
    rows: [{ node: null }, { node: 'n1' }],
  });
  expect([live.exit, stored.exit]).toEqual([5, 5]);
});

test('a limit passes if a replica forwards all reads', async () => {
  const { live, stored } = await probe('forwards');
  expect(live.stdout).toContain('no read on n1, n2 missed a write');
  expect([live.exit, stored.exit]).toEqual([0, 0]);
});
