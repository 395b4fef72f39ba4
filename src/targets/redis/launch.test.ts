import { expect, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import type { LaunchRequest } from '../../contracts/target.ts';
import { makeRedisTarget } from './index.ts';
import { type RedisWrapperConfig, redisLaunchSpec } from './launch.ts';

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const REQUEST: LaunchRequest = {
  node: n1,
  nodes: [],
  clusterId: 'c',
  dataDir: '/d',
  host: '127.0.0.1',
  clientPort: 7_101,
  peerPort: 7_103,
  peers: [{ id: n2, host: '127.0.0.1', port: 7_105 }],
  initial: [n1, n2],
  settings: {},
};

function argsOf(request: LaunchRequest): string {
  const program = { file: '/bin/redis-server', env: {}, isFetched: false };
  const { args } = redisLaunchSpec(request, { program, wrapper: ['node', 'wrapper.ts'] });
  const launch: RedisWrapperConfig = JSON.parse(args[1] ?? '');
  return launch.args.join(' ');
}

test('the first Redis node is the primary, and the others replicate from it through their links', () => {
  expect(argsOf(REQUEST)).not.toContain('--replicaof');
  const peers = [{ id: n1, host: '127.0.0.1', port: 7_106 }];
  expect(argsOf({ ...REQUEST, node: n2, peers })).toContain('--replicaof 127.0.0.1 7106');
});

test('Redis is expected to be linearizable only with primary reads and fsync=always', () => {
  expect(argsOf(REQUEST)).toContain('--appendonly yes --appendfsync always');
  expect(argsOf({ ...REQUEST, settings: { 'redis.fsync': 'never' } })).toContain('--appendonly no');
  const promised = (readMode: string, fsync: string) =>
    makeRedisTarget().promises({ readMode, settings: { 'redis.fsync': fsync } }).consistency;
  expect(promised('primary', 'always')).toBe('linearizable');
  expect(promised('any', 'always')).toBe('weaker');
  expect(promised('primary', 'everysec')).toBe('weaker');
});

test('an unknown Redis setting or an invalid value is rejected', () => {
  for (const settings of [{ 'redis.sync': 'always' }, { 'redis.fsync': 'often' }]) {
    expect(() => makeRedisTarget().resolveSettings(settings)).toThrow(
      expect.objectContaining({ code: 'GONG-E406' }) as Error,
    );
  }
});

test.each([{ 'redis.wait': '2' }, { 'redis.minReplicas': '2' }, { 'redis.sentinels': '1' }])(
  'two nodes are too few for the Redis settings %o',
  (settings) => {
    expect(() => argsOf({ ...REQUEST, settings })).toThrow(
      expect.objectContaining({ code: 'GONG-E451' }) as Error,
    );
  },
);
