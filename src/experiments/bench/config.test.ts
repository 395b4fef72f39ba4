import { expect, test, vi } from 'vitest';
import { makeRandom } from '../../lib/prng.ts';
import { type BenchFlags, readBenchConfig } from './config.ts';
import { listPlanWarnings } from '../../plan/run-plan.ts';

// The timeout is generous, because the first test loads all modules of the command.
vi.setConfig({ testTimeout: 120_000 });

const FLAGS: BenchFlags = {
  target: 'raft',
  cluster: 'local',
  set: [],
  operations: 'write,read',
  keys: '1000',
  duration: '2s',
  ceiling: true,
  resultsDir: 'results',
};

const NOW = new Date().toISOString();

async function operations(text: string, target = 'raft'): Promise<readonly unknown[]> {
  const config = await readBenchConfig({ ...FLAGS, target, operations: text });
  return config.operations.map(({ name, type, readMode, readShare }) => [
    name,
    type,
    readMode,
    readShare,
  ]);
}

test('a benchmark keeps the link proxies of a target that needs them', async () => {
  const { run } = await readBenchConfig({ ...FLAGS, target: 'patroni' });
  expect(run.system.hasDirectLinks).toBe(false);
});

test('gong bench defaults to three directly linked nodes, 1, 16 and 64 connections, and a baseline', async () => {
  const config = await readBenchConfig(FLAGS);
  expect(config).toMatchObject({ connections: [1, 16, 64], hasCeiling: true });
  expect(config.run).toMatchObject({
    system: { nodes: 3, hasDirectLinks: true },
    faults: { planned: [] },
  });
});

test.each([
  [{}, 'grpc'],
  [{ set: ['etcd.protocol=gateway'] }, 'gateway'],
  [{ endpoints: 'http://127.0.0.1:1' }, 'gateway'],
  [{ endpoints: 'http://127.0.0.1:1', set: ['etcd.protocol=grpc'] }, 'grpc'],
])('gong bench --target etcd with %j uses the protocol %s', async (flags, protocol) => {
  const { run, hasCeiling } = await readBenchConfig({ ...FLAGS, target: 'etcd', ...flags });
  expect(run.system.settings['etcd.protocol']).toBe(protocol);
  expect(listPlanWarnings(run)).toEqual([]);
  // Prepared requests and the bare server use HTTP/1.1, and would measure the gateway.
  expect(run.system.target.requests !== undefined).toBe(protocol === 'gateway');
  expect(hasCeiling).toBe(protocol === 'gateway');
});

test('--operations is parsed, expanded and deduplicated', async () => {
  expect(await operations('read, mixed:75/25,read')).toEqual([
    ['read', 'read', 'linearizable', 1],
    ['mixed:75/25', 'mixed', 'linearizable', 0.75],
  ]);
  expect(await operations('reads', 'etcd')).toEqual([
    ['read:linearizable', 'read', 'linearizable', 1],
    ['read:serializable', 'read', 'serializable', 1],
  ]);
});

test('a YCSB workload changes the default data, and uses the clients of the target', async () => {
  const flags = { ...FLAGS, target: 'etcd', operations: 'ycsb-a,YCSB-E' };
  expect(await readBenchConfig(flags)).toMatchObject({
    operations: [{ name: 'ycsb-a' }, { name: 'ycsb-e' }],
    data: { distribution: 'zipfian', valueBytes: 1000 },
    hasCeiling: false,
  });
  expect((await readBenchConfig({ ...flags, valueSize: '8B' })).data.valueBytes).toBe(8);
});

test('--start-at takes a Unix time or a time with a zone', async () => {
  const seconds = Math.floor(Date.now() / 1000);
  const inBerlin = new Date(1000 * (seconds + 3600)).toISOString().replace('.000Z', '+01:00');
  for (const startAt of [String(seconds), inBerlin])
    expect((await readBenchConfig({ ...FLAGS, startAt })).startAtMs).toBe(1000 * seconds);
});

test('an open loop uses one connection count and no bare-server baseline', async () => {
  for (const change of [{ rate: '500/s' }, { knee: 'p99 < 20ms' }]) {
    const config = await readBenchConfig({ ...FLAGS, ...change });
    expect(config).toMatchObject({ connections: [64], hasCeiling: false });
  }
});

test.each<[Partial<BenchFlags>, string]>([
  [{ operations: 'fly' }, 'GONG-E310'],
  [{ operations: 'mixed:90/20' }, 'GONG-E310'],
  [{ operations: 'read:psychic' }, 'GONG-E310'],
  [{ operations: '' }, 'GONG-E310'],
  [{ valueSize: '100' }, 'GONG-E312'],
  [{ valueSize: '2MiB' }, 'GONG-E312'],
  [{ knee: 'p99=20ms' }, 'GONG-E313'],
  [{ knee: 'p98 < 20ms' }, 'GONG-E313'],
  [{ knee: 'p99 < 20' }, 'GONG-E313'],
  [{ valueSize: '1MiB', connections: '500' }, 'GONG-E315'],
  [{ connections: '1,,2' }, 'GONG-E062'],
  [{ distribution: 'normal' }, 'GONG-E063'],
  [{ operations: 'ycsb-e' }, 'GONG-E311'],
  [{ keys: '10000001' }, 'GONG-E062'],
  [{ warmup: '5' }, 'GONG-E062'],
  [{ repeat: '0' }, 'GONG-E062'],
  [{ threshold: ['p99(cas) < 5ms'] }, 'GONG-E172'],
  [{ threshold: ['unavailable < 3s'] }, 'GONG-E318'],
  [{ threshold: ['p99(read, fault) < 3s'] }, 'GONG-E318'],
  [{ shard: '5/4' }, 'GONG-E361'],
  [{ shard: '1/4', startAt: NOW }, 'GONG-E316'],
  [{ startAt: NOW, repeat: '3' }, 'GONG-E316'],
  [{ startAt: NOW.slice(0, -1) }, 'GONG-E317'],
  [{ startAt: '2020-01-01T00:00:00Z' }, 'GONG-E317'],
])('the bench flags %j are rejected with %s', async (change, code) => {
  await expect(readBenchConfig({ ...FLAGS, ...change })).rejects.toMatchObject({
    kind: 'usage',
    code,
  });
});

test('canary clients start operations together, and rarely during a measurement', async () => {
  const { run, onCounting } = await readBenchConfig(FLAGS);
  const options = { keyOps: 200, concurrency: 2, values: undefined };
  const generator = run.workloads[0].workload.generator(options, makeRandom(1));
  const draw = (client: number, nowNs: number) =>
    generator.next({ process: client, client, nowNs });
  expect(draw(0, 5).type).toBe('invoke');
  expect(draw(1, 7).type).toBe('invoke');
  expect(draw(0, 9)).toEqual({ type: 'wait', untilNs: 25e6, orCompletion: false });
  expect(draw(0, 25e6).type).toBe('invoke');
  onCounting(true);
  expect(draw(1, 25e6)).toMatchObject({ untilNs: 1000e6 });
  expect(draw(1, 1000e6).type).toBe('invoke');
  onCounting(false);
  expect(draw(1, 1025e6).type).toBe('invoke');
});
