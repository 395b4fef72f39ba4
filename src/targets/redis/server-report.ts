/** What one running server reveals about its place in a deployment. No command here changes a server. */
import { describeEndpoint } from '../../lib/endpoint.ts';
import { usageError } from '../../lib/failure-message.ts';
import { type ClusterNode, formatAddress, parseClusterNodes } from './cluster-nodes.ts';
import { parseFields, parseInfo } from './probe.ts';
import { isErrorReply, type Reply } from './reply.ts';
import { Server } from './server.ts';
import { SENTINEL_HELLO_CHANNEL } from './server-settings.ts';
import { addressOfServer } from './url.ts';
import { canGuardWrites } from './write-guard.ts';

export interface StandaloneReport {
  readonly type: 'standalone';
  readonly url: string;
  /** Equal for two endpoints of one server. */
  readonly identity: string;
  /** A `hidden` server accepts writes, and may replicate. An `unknown` one is another store with Redis's protocol. */
  readonly role: 'primary' | 'replica' | 'hidden' | 'unknown';
  /** The address from which a replica replicates. */
  readonly source?: string | undefined;
  /** The addresses of the server's own replicas. */
  readonly replicas: readonly string[];
  /** Equal on all servers of one replication chain. */
  readonly replicationId?: string | undefined;
  /** Whether it accepts writes while it replicates. Undefined if the login cannot see that setting. */
  readonly isWritableAsReplica: boolean | undefined;
  readonly canGuardWrites: boolean;
  readonly hasSentinels: boolean;
  readonly showsInfo: boolean;
}

export interface ClusterReport {
  readonly type: 'cluster';
  readonly url: string;
  readonly nodes: readonly ClusterNode[];
  readonly allowsReadOnly: boolean;
}

export type ServerReport = StandaloneReport | ClusterReport;

type Ask = (...args: readonly string[]) => Promise<Reply>;
type Info = ReadonlyMap<string, string>;

/** Since Redis 7, a read-only replica refuses a script with this header, even one that does nothing. */
const EMPTY_WRITE_SCRIPT = '#!lua\nreturn 1';

/** @throws UserError (`usage`): GONG-E918, and those of `requireAccess`; Error if the server does not respond */
export async function readServerReport(url: string, timeoutNs: number): Promise<ServerReport> {
  await using server = new Server(url, timeoutNs);
  return await askServer(server, url);
}

/** Like `readServerReport`, for the server to which a load balancer has sent this connection. */
export async function askServer(server: Server, url: string): Promise<ServerReport> {
  await server.requireAccess(['PING']);
  const ask: Ask = (...args) => server.sendOptional(...args);
  const text = await ask('INFO');
  const info = parseInfo(typeof text === 'string' ? text : '');
  // The two keys have different slots.
  const isCluster =
    typeof text === 'string'
      ? info.get('cluster_enabled') === '1'
      : /^(?:CROSSSLOT|MOVED|CLUSTERDOWN) /.test(
          refusalOf(await ask('EXISTS', 'gong-a', 'gong-b')),
        );
  if (isCluster) return readClusterReport(url, ask);
  const replication = await readReplication(ask, info, refusalOf(text));
  const subscribers = parseFields(await ask('PUBSUB', 'NUMSUB', SENTINEL_HELLO_CHANNEL));
  const isKnown = replication.role !== 'unknown';
  const isWritableAsReplica =
    replication.isWritableAsReplica ?? (isKnown ? await readWritableSetting(ask, info) : undefined);
  return {
    type: 'standalone',
    url,
    identity: info.get('run_id') ?? addressOfServer(url),
    replicas: [...info].flatMap(([name, value]) => {
      const [, host, port = ''] = /^ip=([^,]*),port=(\d+)/.exec(value) ?? [];
      return /^slave\d+$/.test(name) && host !== undefined ? formatAddress(host, port) : [];
    }),
    replicationId: info.get('master_replid'),
    ...replication,
    isWritableAsReplica,
    canGuardWrites: isKnown && (await canGuardWrites(ask)),
    hasSentinels: Number(subscribers.get(SENTINEL_HELLO_CHANNEL)) > 0,
    showsInfo: typeof text === 'string',
  };
}

async function readReplication(
  ask: Ask,
  info: Info,
  infoRefusal: string,
): Promise<Pick<StandaloneReport, 'role' | 'source'> & { isWritableAsReplica?: boolean }> {
  const reply = info.has('role')
    ? [info.get('role'), info.get('master_host'), info.get('master_port')]
    : await ask('ROLE');
  const [role, host, port]: readonly unknown[] = Array.isArray(reply) ? reply : [];
  if (role === 'master') return { role: 'primary' };
  if (role === 'slave' || role === 'replica')
    return { role: 'replica', source: formatAddress(String(host), String(port)) };
  const script = await ask('EVAL', EMPTY_WRITE_SCRIPT, '0');
  if (/^READONLY |readonly replica/i.test(refusalOf(script)))
    return { role: 'replica', isWritableAsReplica: false };
  const isHidden = infoRefusal.startsWith('NOPERM') || (infoRefusal !== '' && script === 1);
  return { role: isHidden ? 'hidden' : 'unknown' };
}

async function readWritableSetting(ask: Ask, info: Info): Promise<boolean | undefined> {
  if (info.has('slave_read_only')) return info.get('slave_read_only') === '0';
  // Every version knows the old name of `replica-read-only`.
  const [value] = parseFields(await ask('CONFIG', 'GET', 'slave-read-only')).values();
  return value === undefined ? undefined : value === 'no';
}

async function readClusterReport(url: string, ask: Ask): Promise<ClusterReport> {
  const list = await ask('CLUSTER', 'NODES');
  if (refusalOf(list).startsWith('LOADING')) throw new Error(`${addressOfServer(url)} is loading`);
  if (typeof list !== 'string')
    throw usageError({
      code: 'GONG-E918',
      what: `${describeEndpoint(url)} is part of a Redis Cluster, but does not list its nodes`,
      why: `Gong needs the shard of each key, and CLUSTER NODES failed: ${refusalOf(list) || 'invalid reply'}`,
      fix: 'grant the user +cluster|nodes',
    });
  const allowsReadOnly = (await ask('READONLY')) === 'OK';
  return { type: 'cluster', url, nodes: parseClusterNodes(list), allowsReadOnly };
}

function refusalOf(reply: Reply): string {
  return isErrorReply(reply) ? reply.refusal : '';
}
