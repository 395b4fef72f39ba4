import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { nodeId } from '../../../contracts/names.ts';
import type { LaunchRequest } from '../../../contracts/target.ts';
import { openTcpConnection, type TcpAddress } from '../../relay/tcp.ts';
import { etcdEnvironment, patroniConfig } from './config.ts';
import { makePatroniTarget, readPatroniStatus } from './index.ts';
import { planNodeAddresses, routeLinkByProtocol } from './network.ts';

const host = '127.0.0.1';
const NODES = ['n1', 'n2', 'n3'].map((name) => nodeId(name));
const SETTINGS = {
  isolation: 'serializable',
  user: '',
  database: '',
  tls: '',
  ttl: '20s',
} as const;

/** The link from n1 to n2 has the port 10012. */
function requestOf(name: string): LaunchRequest {
  const node = nodeId(name);
  const peers = NODES.filter((id) => id !== node).map((id) => ({
    id,
    host,
    port: Number(`100${node[1]}${id[1]}`),
  }));
  const hosts = Object.fromEntries(NODES.map((id) => [id, `192.0.2.${id[1]}`]));
  const common = { proxy: `socks5://${node}:gong@${host}:10040`, hosts };
  const ports = { clientPort: 10_001, peerPort: 10_002 };
  return {
    node,
    nodes: [],
    clusterId: 'c',
    dataDir: 'd',
    host,
    ...ports,
    peers,
    common,
    initial: NODES,
    settings: {},
  };
}

test("an advertised port routes to each caller's own link, and the advertised host is unused", () => {
  const networks = NODES.map((node) => planNodeAddresses(requestOf(node)));
  const { announced } = planNodeAddresses(requestOf('n3'));
  const reached = networks.map(({ routes }) => routes.find(({ port }) => port === announced.port));
  expect(reached.map((route) => route?.to.port)).toEqual([10_013, 10_023, 10_002]);
  const hosts = networks.flatMap(({ gateway, restApi }) => [gateway, restApi.host]);
  expect(new Set([...hosts, announced.host]).size).toBe(7);
});

test.each([
  ['etcd', '\x16\x03\x01'],
  ['postgres', '\0\0\0\x08'],
  ['rest', 'GET /patroni'],
])('a connection for %s is routed to that server with all of its bytes', async (name, bytes) => {
  await using server = await routeLinkByProtocol({
    behindLinks: { host, port: 0 },
    etcdPeers: await echo('etcd'),
    postgres: await echo('postgres'),
    restApi: await echo('rest'),
  });
  const socket = await openTcpConnection(serverAddress(server));
  expect(await text(socket.end(bytes))).toBe(name + bytes);
});

test('Patroni uses only its own etcd member, and privileged access requires the certificate', () => {
  const config = { ...SETTINGS, replication: 'sync' };
  const node = { node: 'n1', network: planNodeAddresses(requestOf('n1')), config, options: [] };
  expect(patroniConfig(node, '/private')).toMatchObject({
    etcd3: { use_proxies: true },
    watchdog: { mode: 'off' },
    bootstrap: { dcs: { ttl: 20, retry_timeout: 9, synchronous_mode_strict: true } },
    postgresql: {
      pg_hba: ['host gong gong all trust', 'hostssl all,replication postgres all cert'],
    },
  });
  expect(etcdEnvironment(node)).toMatchObject({
    ETCD_CLIENT_CERT_AUTH: 'true',
    ETCD_PEER_CLIENT_CERT_AUTH: 'true',
    HTTPS_PROXY: 'socks5://n1:gong@127.0.0.1:10040',
  });
});

test.each([
  ['leader', ['false', '0000001A0000000000000004']],
  ['follower', ['true', '26']],
])('the term of a Patroni %s is its PostgreSQL timeline', async (role, responses) => {
  const status = await readPatroniStatus(async () => ({
    value: responses.shift(),
    columns: [],
    rows: [],
    matched: 1,
  }));
  expect(status).toEqual({ role, term: 26 });
});

test('a standby that does not stream yet has no term', async () => {
  const responses = ['true'];
  const status = await readPatroniStatus(async () => ({
    value: responses.shift(),
    columns: [],
    rows: [],
    matched: 0,
  }));
  expect(status).toEqual({ role: 'follower' });
});

test('the Patroni target rejects a single node and a cluster without link proxies', () => {
  const { common: _, ...direct } = requestOf('n1');
  const target = makePatroniTarget();
  expect(() => target.launch?.(direct)).toThrow(
    expect.objectContaining({ code: 'GONG-E530' }) as Error,
  );
  expect(() => target.launch?.({ ...direct, peers: [] })).toThrow(
    expect.objectContaining({ code: 'GONG-E531' }) as Error,
  );
});

function serverAddress(server: Server): TcpAddress {
  return { host, port: (server.address() as AddressInfo).port };
}

/** Starts a server that sends its name and then echoes its input. */
async function echo(name: string): Promise<TcpAddress> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.write(name);
    socket.pipe(socket);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, host), 'listening');
  return serverAddress(server);
}

test('in the read mode any, a standby serves reads of registers, which may always be stale', () => {
  const target = makePatroniTarget();
  const promise = target.promises({ readMode: 'any', settings: target.resolveSettings({}) });
  expect(promise).toMatchObject({ allows: ['stale-read'], models: ['register', 'cas-register'] });
  expect(promise).not.toHaveProperty('needs');
  const routes = [
    ['read', 'any'],
    ['write', 'any'],
    ['read', 'primary'],
  ] as const;
  expect(routes.map(([f, mode]) => target.needsLeader?.(f, mode))).toEqual([false, true, true]);
});
