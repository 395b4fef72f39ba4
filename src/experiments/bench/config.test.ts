import { expect, test, vi } from 'vitest';
import { makeRandom } from '../../lib/prng.ts';
import { type BenchFlags, readBenchConfig } from './config.ts';

// The timeout is generous, because the first test loads all modules of the command.
vi.setConfig({ testTimeout: 120_000 });

const FLAGS: BenchFlags = {
  target: 'raft',
  set: [],
  operations: 'write,read',
  keys: '1000',
  distribution: 'uniform',
  valueSize: '100B',
  duration: '2s',
  ceiling: true,
  resultsDir: 'results',
};

async function operations(text: string, target = 'raft'): Promise<readonly unknown[]> {
  const config = await readBenchConfig({ ...FLAGS, target, operations: text });
  return config.operations.map(({ name, type, readMode, readShare }) => [
    name,
    type,
    readMode,
    readShare,
  ]);
}

test('gong bench defaults to three directly linked nodes, 1, 16 and 64 connections, and a baseline', async () => {
  const config = await readBenchConfig(FLAGS);
  expect(config).toMatchObject({ connections: [1, 16, 64], hasCeiling: true });
  expect(config.run).toMatchObject({ nodes: 3, hasDirectLinks: true, plan: [] });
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
])('the bench flags %j are rejected with %s', async (change, code) => {
  await expect(readBenchConfig({ ...FLAGS, ...change })).rejects.toMatchObject({
    kind: 'usage',
    code,
  });
});

test('canary clients start operations together, and rarely during a measurement', async () => {
  const { run, onCounting } = await readBenchConfig(FLAGS);
  const options = { keyOps: 200, concurrency: 2, values: undefined };
  const generator = run.workload.generator(options, makeRandom(1));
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
