import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { readMetric } from './metrics.ts';

test('readMetric matches the complete metric name and returns undefined for a missing metric', async () => {
  const text = '# HELP syncs_count of the log\nsyncs_count_all 1\nsyncs_count 42\nsyncs{a="b"} 3\n';
  const server = http.createServer((_, response) => response.end(text)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  expect(await readMetric(url, 'syncs_count', 5e9)).toBe(42);
  expect(await readMetric(url, 'syncs', 5e9)).toBeUndefined();
  expect(await readMetric('http://127.0.0.1:1', 'syncs_count', 5e9)).toBeUndefined();
});
