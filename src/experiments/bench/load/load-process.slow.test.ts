import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { nodeId } from '../../../contracts/names.ts';
import { DEFAULT_RUN_FLAGS } from '../../../lib/options/values.ts';
import { LoadProcess } from './load-process.ts';
import { ValueGenerator } from './values.ts';
import { WorkerPool } from './workers.ts';

// The timeout is generous, because each process loads all targets.
vi.setConfig({ testTimeout: 120_000 });

const READ = {
  name: 'read',
  type: 'read',
  model: 'register',
  readMode: 'linearizable',
  readShare: 1,
} as const;
const NODE = nodeId('n1');
const LOAD = { operation: READ, nodes: [NODE, NODE, NODE], ratePerSecond: undefined };
const DATA = { keys: 1_000_000, distribution: 'uniform', valueBytes: 20 } as const;
const RECIPE = {
  flags: { ...DEFAULT_RUN_FLAGS, seed: '1' },
  keyPrefix: 'p-',
  serverSettings: undefined,
};

/** Starts workers for a mock of the reference node, which logs the keys and loses every tenth value. */
async function start(count: number) {
  const values = new ValueGenerator({ valueBytes: DATA.valueBytes }, 'mock');
  const keys: string[] = [];
  let onRequest = (): void => {};
  const server = http.createServer(({ url = '' }, response) => {
    const key = /^\/kv\/p-([^?]*)/.exec(url)?.[1] ?? '';
    const value = keys.push(key) % 10 === 0 ? null : JSON.stringify(values.nextValue(key));
    onRequest();
    response.end(JSON.stringify({ value }));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const urls = new Map([[NODE, `http://127.0.0.1:${(server.address() as AddressInfo).port}`]]);
  const workers = Array.from({ length: count }, () => new LoadProcess(RECIPE));
  for (const [index, worker] of workers.entries()) {
    onTestFinished(() => worker[Symbol.asyncDispose]());
    await worker.setUp(
      {
        index,
        count,
        data: DATA,
        operations: [READ],
        urls,
        unwrittenKeys: [],
        sharing: { guards: 1, connections: 1 },
      },
      '',
    );
  }
  const pool = new WorkerPool(workers);
  const moments: string[] = [];
  /** Runs a load until the mock has received 100 requests in the measured interval. */
  function run(ratePerSecond?: number) {
    const stop = new AbortController();
    return pool.run(
      { ...LOAD, ratePerSecond },
      {
        leadInMs: 20,
        measuredMs: 60_000,
        signal: stop.signal,
        begin() {
          const last = keys.length + 100;
          onRequest = () => void (keys.length >= last && stop.abort());
          moments.push('begin');
        },
        end: () => void moments.push('end'),
      },
    );
  }
  return { workers, run, keys, moments };
}

test('the counts of several workers match the log of the store, and no load repeats keys', async () => {
  const { run, keys, moments } = await start(2);
  const results = [await run(), await run(), await run(500)];
  const sum = (of: (one: (typeof results)[number]) => number) =>
    results.reduce((total, one) => total + of(one), 0);
  const answered = sum(({ counts, leadIn }) => counts.started - counts.unanswered + leadIn.started);
  expect(answered).toBe(keys.length);
  expect(new Set(keys).size).toBeGreaterThan(0.95 * keys.length);
  expect(sum(({ wrongReads }) => wrongReads?.count ?? 0)).toBe(Math.floor(keys.length / 10));
  expect(sum(({ counts, leadIn }) => counts.failed + leadIn.failed)).toBe(
    Math.floor(keys.length / 10),
  );
  for (const { latency, counts, series } of results) {
    expect(latency.count).toBe(counts.succeeded);
    expect(series.steps.reduce((total, step) => total + step.started, 0)).toBe(counts.started);
  }
  expect(results.map(({ startDelay }) => startDelay !== undefined)).toEqual([false, false, true]);
  expect(moments).toEqual(['begin', 'end', 'begin', 'end', 'begin', 'end']);
});

test('a load is rejected if its process is killed', async () => {
  const { workers, run } = await start(1);
  process.kill(workers[0]?.pid ?? NaN, 'SIGKILL');
  await expect(run()).rejects.toMatchObject({
    code: 'GONG-E791',
    why: 'it has exited with SIGKILL',
  });
});

test('a usage error of a load process keeps its code', async () => {
  await using worker = new LoadProcess({ ...RECIPE, flags: { ...RECIPE.flags, target: 'none' } });
  const setup = {
    index: 0,
    count: 1,
    data: DATA,
    operations: [],
    urls: new Map(),
    unwrittenKeys: [],
    sharing: { guards: 1, connections: 1 },
  };
  await expect(worker.setUp(setup, '')).rejects.toMatchObject({ kind: 'usage', code: 'GONG-E063' });
});
