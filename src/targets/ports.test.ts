import { describe, expect, test } from 'vitest';
import { advertisedPeerHost, assignPorts, listConsecutivePorts } from '../clusters/local/ports.ts';
import { nodeId } from '../contracts/names.ts';
import type { LaunchRequest } from '../contracts/target.ts';
import { consulLaunchSpec, type ConsulWrapperConfig } from './consul/launch.ts';
import { galeraNodeConfig } from './mariadb/galera.ts';
import { buildWrapperConfig } from './zookeeper/launch.ts';

const NODES = ['n1', 'n2', 'n3'].map(nodeId);
const RANGE = listConsecutivePorts(20_000, NODES.length);
const JAVA = { file: 'java', env: {}, isFetched: true };
const PROGRAM = { ...JAVA, root: '/', runtime: JAVA };

function makeRequests(hasLinks: boolean): readonly LaunchRequest[] {
  const { nodes, dialerPort } = assignPorts(NODES, RANGE);
  const host = '127.0.0.1';
  const hosts = Object.fromEntries(NODES.map((node) => [node, advertisedPeerHost(NODES, node)]));
  return nodes.map((own) => ({
    ...own,
    nodes: [],
    clusterId: 'c',
    dataDir: '/d',
    host,
    peers: nodes
      .filter((peer) => peer !== own)
      .map(({ node, peerPort }) => ({ id: node, host, port: peerPort })),
    ...(hasLinks && {
      common: { proxy: `socks5://${own.node}:gong@${host}:${dialerPort}`, hosts },
    }),
    initial: NODES,
    settings: {},
  }));
}

/** Extracts the listen addresses of each server that needs more than one peer port. */
const LISTENERS: Readonly<Record<string, (request: LaunchRequest) => readonly string[]>> = {
  consul(request) {
    const spec = consulLaunchSpec(request, { program: PROGRAM, wrapper: ['node', 'wrapper'] });
    const { args }: Pick<ConsulWrapperConfig, 'args'> =
      request.common === undefined ? spec : JSON.parse(spec.args[1] ?? '');
    const flag = (name: string) => args.find((arg) => arg.startsWith(`-${name}=`))?.split('=')[1];
    return [
      `${flag('bind')}:${flag('server-port')}`,
      `${flag('serf-lan-bind')}:${flag('serf-lan-port')}`,
    ];
  },
  zookeeper(request) {
    const { files } = buildWrapperConfig(request, PROGRAM);
    const [host] = files['hosts']?.[0]?.split(' ') ?? [];
    const member = files['zoo.cfg']?.find((line) => line.includes(`=${request.node}:`));
    return (member?.split(':').slice(1) ?? []).map((port) => `${host}:${port}`);
  },
  galera(request) {
    const args = galeraNodeConfig(request, '/usr').args.join(' ');
    const options = /(?:listen_addr=tcp:\/\/|recv_addr=|receive-address=)([\d.]+:\d+)/g;
    return [...args.matchAll(options)].map(([, address]) => address ?? '');
  },
};

describe.each([true, false])('port assignment with link proxies: %s', (hasLinks) => {
  test.each(Object.entries(LISTENERS))(
    'the nodes of %s listen on distinct addresses in the range of --base-port',
    (_, listeners) => {
      const addresses = makeRequests(hasLinks).flatMap(listeners);
      expect(addresses.length).toBeGreaterThanOrEqual(2 * NODES.length);
      expect([...new Set(addresses)]).toEqual(addresses);
      expect(addresses.filter((one) => !RANGE.includes(Number(one.split(':')[1])))).toEqual([]);
    },
  );
});
