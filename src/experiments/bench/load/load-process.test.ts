import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { LoadGeneratorProcess } from './load-process.ts';

const requestsOf = () => [{ method: 'GET', path: '/' }] as const;
const load = { connections: 2, requestsOf, leadInMs: 20, measuredMs: 100 };

async function serve(): Promise<string> {
  const server = http.createServer((_, response) => response.end()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('a load process runs several loads and reports the start and end of each measured interval', async () => {
  await using sender = new LoadGeneratorProcess();
  const url = await serve();
  const moments: string[] = [];
  for (const name of ['first', 'second']) {
    const seen = await sender.runLoad({
      ...load,
      urls: [url],
      begin: () => void moments.push(`${name} begins`),
      end: () => void moments.push(`${name} ends`),
    });
    expect(seen.counts.errorKinds).toEqual([]);
    expect(seen.latency.count).toBeGreaterThan(0);
  }
  expect(moments).toEqual(['first begins', 'first ends', 'second begins', 'second ends']);
});

test('aborting a load in the load process ends it immediately and keeps its results', async () => {
  await using sender = new LoadGeneratorProcess();
  const interrupted = new AbortController();
  const seen = await sender.runLoad({
    ...load,
    urls: [await serve()],
    measuredMs: 3_600_000,
    begin: () => void setTimeout(() => interrupted.abort(), 100),
    signal: interrupted.signal,
  });
  expect(seen.latency.count).toBeGreaterThan(0);
});

test('a load is rejected if its process is killed', async () => {
  await using sender = new LoadGeneratorProcess();
  const begin = () => void process.kill(sender.pid ?? 0, 'SIGKILL');
  const lost = sender.runLoad({ ...load, urls: [await serve()], begin });
  await expect(lost).rejects.toThrow('the load generator exited');
});
