import { expect, test, vi } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { splitArgs } from '../../lib/text.ts';
import { loadFlagsToArgs } from '../compare/bench-load.ts';
import { type BenchFlags, readBenchConfig } from './config.ts';

const HTTP = '--endpoints http://127.0.0.1:1';

const plan = (command: string) =>
  runWithCapturedOutput(splitArgs(`${command} --dry-run`), () =>
    Promise.reject(new Error('no run may start')),
  );

async function read(flags: Partial<BenchFlags>) {
  const { duration: _, ...defaults } = DEFAULT_RUN_FLAGS;
  const { own } = await readBenchConfig({ ...defaults, ceiling: true, dryRun: true, ...flags });
  return own;
}

test('requests have distinct names, and a weight of 0 omits one', async () => {
  const request = ['GET /a@9', 'GET /b @0.5', 'get-1: GET /c', 'x: DELETE /d@0', 'GET /v@4@1'];
  expect((await read({ request }))?.entries).toMatchObject([
    { name: 'get-2', weight: 9, source: 'GET /a' },
    { name: 'get-3', weight: 0.5, source: 'GET /b' },
    { name: 'get-1', weight: 1, source: 'GET /c' },
    { name: 'get-4', weight: 1, source: 'GET /v@4' },
  ]);
});

test('a Redis command is split into words, which quotes join', async () => {
  const request = [String.raw`EVAL 'return "a b"' 1 "k {key}\n\"" it's ''`];
  const words = [['EVAL'], ['return "a b"'], ['1'], ['k ', '{key}', '\n"'], ["it's"], ['']];
  expect((await read({ target: 'redis', request }))?.entries).toMatchObject([{ words }]);
});

test('the digest of a load follows its requests and weights, but not a secret', async () => {
  const header = ['Authorization: env:GONG_TEST_TOKEN'];
  const digestOf = async (token: string, ...request: string[]) => {
    vi.stubEnv('GONG_TEST_TOKEN', token);
    const load = await read({ request, header });
    expect(JSON.stringify(load)).not.toContain(token);
    return load?.digest;
  };
  const first = await digestOf('first-token', 'GET /a', 'GET /b');
  expect(await digestOf('other-token', 'GET /a', 'GET /b')).toBe(first);
  expect(await digestOf('first-token', 'GET /a', 'GET /c')).not.toBe(first);
  expect(await digestOf('first-token', 'GET /a', 'GET /b@2')).not.toBe(first);
  vi.unstubAllEnvs();
});

test.for([
  [`${HTTP} --request 'GET /a' --threshold 'p99(get) < 1s'`, 0, /entry +get, 100 %: GET \/a/],
  [`${HTTP} --request 'GET /a' --keys 5`, 0, /--keys has no effect/],
  [`--start 'serve {port}' --request 'GET /a'`, 0, /1 http node/],
  [`${HTTP} --request 'GET /a' --threshold 'p99(put) < 1s'`, 64, /get/],
  [`${HTTP} --request 'GET user:1'`, 64, /GONG-E975.*--target redis/s],
  [`${HTTP} --request 'GET /a b'`, 64, /GONG-E975/],
  [`${HTTP} --request 'GET /a@0'`, 64, /GONG-E975/],
  [`${HTTP} --request 'GET http://u:hunter2@h/a'`, 64, /GONG-E975.*--endpoints/s],
  [`${HTTP} --request 'GET /a' --operations read`, 64, /GONG-E310/],
  [`${HTTP} --request 'GET /a' --header 'Authorization: Bearer hunter2'`, 64, /E976.*env:TOKEN/s],
  [`${HTTP} --request 'GET /a' --header 'Bearer hunter2'`, 64, /GONG-E976/],
  [`${HTTP} --request 'GET /a' --header 'X-Api-Key: env:GONG_TEST_UNSET'`, 64, /not set/],
  [`${HTTP} --request 'GET /a' --header 'A: 1\r\nB: 2'`, 64, /one line/],
  [`${HTTP} --request 'GET /a?n=1&api_key=hunter2'`, 64, /E976.*api_key=env:TOKEN/s],
  [`${HTTP} --request 'GET /a?token=env:GONG_TEST_UNSET'`, 64, /not set/],
  [`${HTTP} --request 'GET /a?author=x&page_token=y&token={key}'`, 0, /entry/],
  [`${HTTP} --header 'A: 1'`, 64, /--header needs --request/],
  [`--endpoints redis://127.0.0.1:1 --request 'GET a'`, 64, /--target redis/],
  [`--target redis --request 'GET "a'`, 64, /quote/],
  [`--target redis --request 'subscribe a'`, 64, /state of a connection/],
  [`--target redis --request 'AUTH hunter2'`, 64, /env:NAME/],
  [`--target redis --request 'SET a 1' --set redis.wait=1`, 64, /built-in operations/],
  [`--target postgres --request 'SELECT 1'`, 64, /--workload \.\/query\.sql/],
  ['--target http://u:hunter2@127.0.0.1:1/health', 64, /--endpoints http.*--request 'GET/s],
  ['--target postgresql://127.0.0.1/db', 64, /--target postgres --endpoints/],
] as const)('gong bench %s exits with %i', async ([flags, exit, text]) => {
  const result = await plan(`bench ${flags}`);
  expect(result).toMatchObject({ exit, stderr: expect.stringMatching(text) });
  expect(result.stdout + result.stderr).not.toContain('hunter2');
});

test('a comparison and a sweep take requests, but measure no lag with them', async () => {
  for (const command of ['compare', 'sweep']) {
    const line = `${command} --set raft.fsync=always --set raft.fsync=never --request 'GET /a@3' --request 'PUT /a 1'`;
    expect(await plan(`${line} --metric 'p99(put)'`)).toMatchObject({
      exit: 0,
      stderr: expect.stringContaining('load: get 75 %, put 25 %'),
    });
    expect((await plan(`${line} --metric 'staleness(p99)'`)).stderr).toContain('GONG-E344');
  }
  expect(loadFlagsToArgs({ request: ['a', 'b'] })).toEqual(['--request', 'a', '--request', 'b']);
});

test('without a request, the plans of released command lines keep their load', async () => {
  const planOf = async (flags: string) => JSON.parse((await plan(`bench --json ${flags}`)).stdout);
  const shared = { keys: 1000, loadVersion: 2, warmup: '1500ms', duration: '2000ms', rate: null };
  const others = { knee: null, maxErrorRate: 0.05, allNodes: false, workers: 1 };
  expect(await planOf('--workers 1')).toEqual({
    ...shared,
    ...others,
    operations: ['write', 'read'],
    connections: [1, 16, 64],
    distribution: 'uniform',
    valueBytes: 100,
  });
  expect(await planOf(`${HTTP} --operations ycsb-b --workers 1`)).toMatchObject({
    ...shared,
    operations: ['ycsb-b'],
    distribution: 'zipfian',
    valueBytes: 1000,
    footprint: { stays: true },
  });
  expect((await plan(`bench ${HTTP}`)).stderr).toContain('1 raft node');
});
