import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { makeRedisTarget } from './index.ts';
import type { Reply } from './reply.ts';
import { type FakeServer, startFakeServer } from './testing/fake-server.ts';
import { readRedisTopology } from './topology.ts';
import { REPLICA_REFUSAL } from './write-guard.ts';

const timeoutNs = 60 * SECOND;
const DENIED = { refusal: 'NOPERM User u has no permissions to run this command' };

interface State {
  source?: FakeServer;
  isWritable?: boolean;
  denied?: readonly string[];
}

/** A server without shards. Its `writes` are the commands that have changed it. */
async function serve(state: State = {}) {
  const writes: string[] = [];
  const server = await startFakeServer(function handle(command): Reply | undefined {
    const [name = '', script = ''] = command;
    const { source, isWritable = false, denied = [] } = state;
    const [host = '', port = ''] = source?.address.split(':') ?? [];
    if (denied.includes(name)) return DENIED;
    if (name === 'INFO')
      return source === undefined
        ? 'role:master\r\n'
        : `role:slave\r\nmaster_host:${host}\r\nmaster_port:${port}\r\nmaster_link_status:up\r\nslave_read_only:${Number(!isWritable)}\r\n`;
    if (name === 'ROLE')
      return source ? ['slave', host, Number(port)] : ['master', 0, [['h', '1', '0']]];
    if (name === 'CONFIG') return ['slave-read-only', isWritable ? 'no' : 'yes'];
    if (name === 'SCAN') return ['0', ['gong-k']];
    if (name === 'GET') return null;
    if (script.includes("'INFO'")) {
      if (denied.includes('INFO')) return DENIED;
      if (source !== undefined) return { refusal: REPLICA_REFUSAL };
      if (script.includes('unpack')) return handle(command.slice(3));
    }
    if (!['EVAL', 'SET', 'DEL', 'GETEX'].includes(name)) return undefined;
    if (source !== undefined && !isWritable) return { refusal: 'READONLY replica' };
    if (name !== 'EVAL' || script.includes('PERSIST')) writes.push(name);
    return 1;
  });
  return { ...server, state, writes };
}

function read(servers: readonly FakeServer[], primary?: FakeServer) {
  const endpoints = servers.map(({ url }) => url);
  return readRedisTopology({ endpoints, primary: primary?.url, timeoutNs });
}

async function adopt(servers: readonly FakeServer[], primary?: FakeServer) {
  const target = makeRedisTarget(
    'redis',
    {},
    false,
    servers.map(({ url }) => url),
  );
  const use = { hasFaults: false, allowsStaleReads: () => true };
  target.topology?.adopt(await read(servers, primary), use);
  /** Returns the outcomes of a write, a compare-and-set and a read from the primary. */
  const change = async ({ url }: FakeServer) => {
    await using client = target.connect(url, {
      readMode: 'primary',
      model: 'cas-register',
      inSessions: false,
    });
    const types = [];
    for (const [f, value] of [
      ['write', 1],
      ['cas', [1, 2]],
      ['read', null],
    ] as const)
      types.push((await client.invoke({ f, key: 'k', value }, timeoutNs)).type);
    return types.join();
  };
  return { target, change };
}

test('the summary names the source of each replica, and the reading changes no server', async () => {
  const primary = await serve();
  const first = await serve({ source: primary, denied: ['INFO'] });
  const second = await serve({ source: first, isWritable: true });
  const { summary } = await read([second, primary, first]);
  expect(summary).toEqual(['n1 replicates from n3; n2 is the primary; n3 replicates from n2']);
  expect([primary, first, second].flatMap(({ writes }) => writes)).toEqual([]);
});

test('several writable servers of hidden roles need --primary, and then only that one gets writes', async () => {
  const denied = ['INFO', 'ROLE'];
  const primary = await serve({ denied });
  const replica = await serve({ denied, source: primary, isWritable: true });
  await expect(read([replica, primary])).rejects.toMatchObject({ code: 'GONG-E916' });
  const { target, change } = await adopt([replica, primary], primary);
  expect(await target.probe(replica.url, timeoutNs)).toMatchObject({ isReadOnly: true });
  expect([await change(replica), await change(primary)]).toEqual(['fail,fail,fail', 'ok,ok,ok']);
  const servers = { urls: [replica.url, primary.url], timeoutNs };
  await expect(target.footprint?.removeKeys?.(servers, 'gong-')).rejects.toMatchObject({
    code: 'GONG-E916',
  });
  expect(await target.footprint?.removeKeys?.({ ...servers, primary: primary.url }, 'gong-')).toBe(
    1,
  );
  expect(replica.writes).toEqual([]);
});

test('one writable server of a hidden role is used with a warning', async () => {
  const denied = ['INFO', 'ROLE'];
  const primary = await serve({ denied });
  const { servers, warnings } = await read([primary, await serve({ denied, source: primary })]);
  expect(servers.map(({ role }) => role)).toEqual(['unknown', 'replica']);
  expect(warnings[0]).toContain('cannot see the role of n1');
});

test('a server of a hidden role leads if the other one is a replica', async () => {
  const denied = ['INFO', 'ROLE'];
  const primary = await serve({ denied });
  const { target } = await adopt([await serve({ denied, source: primary }), primary]);
  expect(await target.probe(primary.url, timeoutNs)).toMatchObject({ role: 'leader' });
});

test('remove-keys tries further connections if a load balancer has chosen a replica', async () => {
  const [balancer, source] = [await serve(), await serve()];
  const { handle } = balancer;
  let connections = 0;
  balancer.handle = (command) => {
    if (command[0] === 'PING' && connections++ % 2 === 0) balancer.state.source = source;
    else if (command[0] === 'PING') delete balancer.state.source;
    return handle(command);
  };
  const servers = { urls: [balancer.url], timeoutNs };
  expect(await makeRedisTarget().footprint?.removeKeys?.(servers, 'gong-')).toBe(1);
});

test('the servers of another store, which knows neither INFO nor ROLE, all get writes', async () => {
  const { servers } = await read([await startFakeServer(), await startFakeServer()]);
  expect(servers).toMatchObject([1, 2].map(() => ({ role: 'unknown', guard: undefined })));
});

test('--primary cannot name a visible replica', async () => {
  const replica = await serve({ source: await serve() });
  await expect(read([replica], replica)).rejects.toMatchObject({ code: 'GONG-E915' });
});

test('a writable server gets writes only while it does not replicate', async () => {
  const first = await serve({ isWritable: true });
  const second = await serve({ source: first, isWritable: true });
  const { target, change } = await adopt([second, first]);
  expect(await change(second)).toBe('fail,fail,fail');
  await target.footprint?.removeKeys?.({ urls: [second.url, first.url], timeoutNs }, 'gong-');
  expect([first.writes, second.writes]).toEqual([['DEL'], []]);
  delete second.state.source;
  first.state.source = second;
  expect([await change(first), await change(second)]).toEqual(['fail,fail,fail', 'ok,ok,ok']);
  expect(first.writes).toEqual(['DEL']);
});

test('a server with the default setting gets plain commands, until a probe finds it a writable replica', async () => {
  const server = await serve();
  const { target, change } = await adopt([server]);
  await change(server);
  expect(server.commands).toContain('SET k 1');
  Object.assign(server.state, { source: await serve(), isWritable: true });
  await target.probe(server.url, timeoutNs);
  expect(await change(server)).toBe('fail,fail,fail');
});
