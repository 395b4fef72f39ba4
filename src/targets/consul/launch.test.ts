import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import type { LaunchRequest } from '../../contracts/target.ts';
import { makeConsulTarget } from './index.ts';
import { consulLaunchSpec, type ConsulWrapperConfig } from './launch.ts';

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const REQUEST: LaunchRequest = {
  node: n1,
  nodes: [],
  clusterId: 'c',
  dataDir: '/d',
  host: '127.0.0.1',
  clientPort: 7_101,
  peerPort: 7_103,
  peers: [{ id: n2, host: '127.0.0.1', port: 7_104 }],
  initial: [n1, n2],
  settings: {},
};
const launch = (request: LaunchRequest) =>
  consulLaunchSpec(request, {
    program: { file: '/bin/consul', env: {}, isFetched: false },
    wrapper: ['node', 'wrapper.ts'],
  });

test("with direct links, Consul nodes join each other's gossip addresses", () => {
  const { command, args } = launch(REQUEST);
  const other = launch({
    ...REQUEST,
    node: n2,
    peerPort: 7_104,
    peers: [{ id: n1, host: '127.0.0.1', port: 7_103 }],
  });
  expect(command).toBe('/bin/consul');
  const gossip = (of: readonly string[]): string => {
    const value = (name: string) => of.find((one) => one.startsWith(name))?.split('=')[1];
    return `${value('-serf-lan-bind')}:${value('-serf-lan-port')}`;
  };
  expect(args).toContain(`-retry-join=${gossip(other.args)}`);
  expect(other.args).toContain(`-retry-join=${gossip(args)}`);
});

test('with link proxies, the relay identifies each Consul node by its listen address', () => {
  const common = {
    proxy: 'socks5://n1:gong@127.0.0.1:7110',
    hosts: { n1: '192.0.2.1', n2: '192.0.2.2' },
  };
  const wrapperArgument = (request: LaunchRequest): ConsulWrapperConfig =>
    JSON.parse(launch(request).args[1] ?? '');
  const one = wrapperArgument({ ...REQUEST, common });
  const other = wrapperArgument({
    ...REQUEST,
    node: n2,
    peers: [{ id: n1, host: '127.0.0.1', port: 7_105 }],
    common: { ...common, proxy: 'socks5://n2:gong@127.0.0.1:7110' },
  });
  expect(one.relay.callers).toEqual({
    [one.relay.server.host]: 'n1',
    [other.relay.server.host]: 'n2',
  });
  expect(one.args).toContain(`-bind=${one.relay.server.host}`);
  expect(one.args).toContain(`-advertise=${one.relay.announced.host}`);
  expect(one.relay).toMatchObject({
    behindLinks: { host: '127.0.0.1', port: 7_103 },
    proxy: { host: '127.0.0.1', port: 7_110 },
    proxyHost: '192.0.2.1',
  });
});

test('an unknown Consul setting or an out-of-range value is rejected', () => {
  for (const settings of [{ 'consul.raft': '1' }, { 'consul.raftMultiplier': '0' }]) {
    expect(() => launch({ ...REQUEST, settings })).toThrow(
      expect.objectContaining({ code: 'GONG-E403' }) as Error,
    );
  }
});

test.each([
  ['Consul v0.9.4', false],
  ['Consul v1.8.7', false],
  ['Consul v1.13.9+ent', false],
  ['Consul v1.14.0', true],
  ['Consul v1.21.5', true],
  ['Consul v2.0.0', true],
])('with %s in PATH, whether the grpc_tls port is disabled is %s', (output, isTurnedOff) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'gong-consul-'));
  const script = `#!/bin/sh\n[ "$1" = version ] && echo '${output}'\n`;
  writeFileSync(join(folder.path, 'consul'), script, { mode: 0o755 });
  vi.stubEnv('PATH', folder.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const common = { proxy: 'socks5://n1:gong@127.0.0.1:7110', hosts: { n1: '', n2: '' } };
  for (const request of [REQUEST, { ...REQUEST, common }]) {
    const { args } = makeConsulTarget().launch(request);
    expect(args.join(' ').includes('-hcl=ports { grpc_tls = -1 }')).toBe(isTurnedOff);
  }
});
