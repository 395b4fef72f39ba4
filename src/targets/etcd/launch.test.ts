import { expect, test, vi } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import type { LaunchRequest } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeEtcdTarget } from './index.ts';
import { etcdLaunchSpec } from './launch.ts';
import { LaunchedNodeUrls } from './members.ts';

const [n1, n2] = ['n1', 'n2'].map(nodeId) as [LaunchRequest['node'], LaunchRequest['node']];
const nodeOf = (request: LaunchRequest) =>
  etcdLaunchSpec(request, { nodes: new LaunchedNodeUrls(), wrapper: ['node', 'wrapper.ts'] });
const REQUEST: LaunchRequest = {
  node: n1,
  nodes: [],
  clusterId: 'c',
  dataDir: '/d',
  host: '10.0.0.1',
  clientPort: 2379,
  peerPort: 2380,
  peers: [{ id: n2, host: '10.0.0.2', port: 2380 }],
  initial: [n1, n2],
  settings: {},
};

test('etcd members with their own addresses connect to each other directly', () => {
  const { args, env } = nodeOf(REQUEST);
  expect(args).toContain('--initial-cluster=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380');
  expect(args).toContain('--initial-advertise-peer-urls=http://10.0.0.1:2380');
  expect(env).toEqual({});
});

test('with link proxies, etcd members advertise one address each and connect through SOCKS', () => {
  const proxy = 'socks5://n1:gong@127.0.0.1:7100';
  const common = { proxy, hosts: { n1: '192.0.2.1', n2: '192.0.2.2' } };
  const peers = [{ id: n2, host: '127.0.0.1', port: 7_107 }];
  const request = { ...REQUEST, host: '127.0.0.1', peerPort: 7_103, peers, common };
  const { args, env } = nodeOf(request);
  expect(args).toContain('--initial-cluster=n1=http://192.0.2.1:2380,n2=http://192.0.2.2:2380');
  expect(args).toContain('--initial-advertise-peer-urls=http://192.0.2.1:2380');
  expect(args).toContain('--listen-peer-urls=http://127.0.0.1:7103');
  expect(env).toMatchObject({ HTTP_PROXY: proxy, NO_PROXY: '' });
});

test("with spare nodes, a wrapper runs etcd and receives the peers' URLs", () => {
  const n3 = nodeId('n3');
  const spare = { id: n3, host: '10.0.0.3', port: 2380 };
  const peers = [...REQUEST.peers, spare];
  const { command, args } = nodeOf({ ...REQUEST, peers });
  expect([command, args[0]]).toEqual(['node', 'wrapper.ts']);
  expect(JSON.parse(args[1] ?? '')).toMatchObject({
    name: 'n1',
    founders: 'n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380',
    peers: { n2: 'http://10.0.0.2:2380', n3: 'http://10.0.0.3:2380' },
  });
  const founders = [{ ...spare, id: n1, host: REQUEST.host }, ...REQUEST.peers];
  const added = nodeOf({ ...REQUEST, node: n3, host: spare.host, peers: founders });
  expect(JSON.parse(added.args[1] ?? '')).toMatchObject({ name: 'n3', founders: null });
});

test('etcd settings become flags in the units that etcd expects', () => {
  const settings = { 'etcd.heartbeatInterval': '20ms', 'etcd.electionTimeout': '0.2s' };
  expect(nodeOf({ ...REQUEST, settings }).args).toEqual(
    expect.arrayContaining([
      '--heartbeat-interval=20',
      '--election-timeout=200',
      '--pre-vote=true',
    ]),
  );
  const target = makeEtcdTarget();
  expect(target.electionTimeoutNsMax?.(settings)).toBe(0.4 * SECOND);
  expect(target.resolveSettings(settings)).toMatchObject({
    'etcd.heartbeatInterval': '20ms',
    'etcd.snapshotCount': '100000',
  });
});

test('etcd.user is rejected for nodes that Gong starts', () => {
  const settings = { 'etcd.user': 'root' };
  expect(() => nodeOf({ ...REQUEST, settings })).toThrow(
    expect.objectContaining({ kind: 'usage', code: 'GONG-E229' }) as Error,
  );
});

test.each([
  [{ 'etcd.heartbeat': '1ms' }, 'GONG-E226'],
  [{ 'etcd.heartbeatInterval': 'often' }, 'GONG-E227'],
  [{ 'etcd.heartbeatInterval': '1.5ms' }, 'GONG-E227'],
  [{ 'etcd.electionTimeout': '400ms' }, 'GONG-E227'],
])('the etcd settings %j are rejected before launch', (settings, code) => {
  const resolve = () => makeEtcdTarget().resolveSettings(settings);
  expect(resolve).toThrow(expect.objectContaining({ kind: 'usage', code }) as Error);
});

test('a missing etcd binary causes an error with installation instructions', () => {
  vi.stubEnv('PATH', '/nonexistent');
  vi.stubEnv('XDG_CACHE_HOME', '/nonexistent');
  try {
    expect(() => makeEtcdTarget().launch(REQUEST)).toThrow(
      expect.objectContaining({
        kind: 'infrastructure',
        code: 'GONG-E225',
        fix: expect.stringContaining('apt-get install etcd-server') as unknown,
      }) as Error,
    );
  } finally {
    vi.unstubAllEnvs();
  }
});
