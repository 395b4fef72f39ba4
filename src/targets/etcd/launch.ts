import path from 'node:path';
import type { LaunchRequest, LaunchSpec } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { programOf } from '../install/catalog.ts';
import { findProgram } from '../install/find.ts';
import type { LaunchedNodes } from './launched-nodes.ts';
import { ACCESS_SETTINGS, parseTunables } from './settings.ts';
import type { KeptNode } from './standing-by.ts';

export interface EtcdNodeParts {
  /** Remembers where it is reached by the others. */
  readonly nodes: LaunchedNodes;
  /** The command for `keeper.ts`. */
  readonly keeper: readonly [command: string, program: string];
}

/**
 * The command of one node, wherever it runs: etcd itself, and where members may be changed its keeper.
 *
 * @throws UserError those of the settings
 */
export function etcdNode(request: LaunchRequest, { nodes, keeper }: EtcdNodeParts): LaunchSpec {
  const { node, clusterId, dataDir, host, clientPort, peerPort, peers, initial, common } = request;
  const tunables = parseTunables(request.settings);
  refuseAccess(request.settings);
  const urlOf = (peer: { readonly id: string; readonly host: string; readonly port: number }) =>
    // Of a common host the port does not matter, as long as it is the same for everybody.
    common === undefined
      ? `http://${peer.host}:${peer.port}`
      : `http://${common.hosts[peer.id]}:${PEER_PORT}`;
  const own = { id: node, host, port: peerPort };
  const urls = new Map([own, ...peers].map((peer) => [peer.id, urlOf(peer)]));
  nodes.launched(node, urlOf(own));
  const flags = flagsOf({
    name: node,
    'data-dir': dataDir,
    'listen-client-urls': `http://${host}:${clientPort}`,
    'advertise-client-urls': `http://${host}:${clientPort}`,
    'listen-peer-urls': `http://${host}:${peerPort}`,
    'initial-advertise-peer-urls': urlOf(own),
    'initial-cluster-token': clusterId,
    'heartbeat-interval': tunables.heartbeatIntervalNs / MILLISECOND,
    'election-timeout': tunables.electionTimeoutNs / MILLISECOND,
    'snapshot-count': tunables.snapshotCount,
    'pre-vote': tunables.preVote,
    'quota-backend-bytes': tunables.quotaBytes,
    logger: 'zap',
    'log-outputs': 'stderr',
  });
  const env = common === undefined ? {} : throughProxy(common.proxy);
  const founders = initial.map((name) => `${name}=${urls.get(name)}`).join(',');
  if (initial.length === urls.size) {
    const founding = flagsOf({ 'initial-cluster': founders, 'initial-cluster-state': 'new' });
    return { command: 'etcd', args: [...flags, ...founding], env };
  }
  const kept: KeptNode = {
    name: node,
    dataDir,
    host,
    clientPort,
    // With it etcd refuses to change members for five seconds after any two have lost touch.
    flags: [...flags, '--strict-reconfig-check=false'],
    founders: initial.includes(node) ? founders : null,
    peers: Object.fromEntries(peers.map((peer) => [peer.id, `http://${peer.host}:${peer.port}`])),
  };
  const [command, program] = keeper;
  return { command, args: [program, JSON.stringify(kept)], env };
}

/** Nodes that Gong starts let everybody in. @throws UserError GONG-E229 */
function refuseAccess(settings: LaunchRequest['settings']): void {
  const name = ACCESS_SETTINGS.find((one) => (settings[one] ?? '') !== '');
  if (name === undefined) return;
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E229',
    what: `${name} is for a cluster that runs already`,
    why: 'the nodes that Gong starts have no users, and ask for no certificate',
    fix: 'leave it out, or say where the cluster runs: --endpoints URL,…',
  });
}

function flagsOf(flags: Readonly<Record<string, string | number | boolean>>): readonly string[] {
  return Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
}

/** etcd's own. */
const PEER_PORT = 2380;

/**
 * etcd dials its peers as Go programs do, by the proxy that the environment names. Whatever gong's own
 * says there must not count: not an exception either.
 */
function throughProxy(proxy: string): Readonly<Record<string, string>> {
  return { HTTP_PROXY: proxy, http_proxy: proxy, NO_PROXY: '', no_proxy: '' };
}

/**
 * Finds etcd on this machine.
 *
 * @returns what the environment of a node needs, so that `etcd` leads to it
 * @throws UserError GONG-E225 where it is not installed
 */
export function requireEtcd(version?: string): Readonly<Record<string, string>> {
  const program = programOf('etcd', version);
  const found = program === undefined ? undefined : findProgram(program);
  if (found?.isFetched === true) {
    const folders = [path.dirname(found.file), process.env['PATH'] ?? ''];
    return { PATH: folders.join(path.delimiter) };
  }
  if (found !== undefined) return {};
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E225',
    what: 'etcd is not installed',
    why: 'no folder of PATH has a program of that name',
    fix:
      'npx gong target fetch etcd, or apt-get install etcd-server (Debian, Ubuntu), brew install etcd (macOS), ' +
      'or a release of github.com/etcd-io/etcd; a cluster that runs already: --endpoints URL,…',
  });
}
