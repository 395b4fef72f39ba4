import { realpathSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { LaunchRequest, LaunchSpec } from '../../contracts/target.ts';
import { UserError } from '../../lib/user-error.ts';
import type { Place } from '../relay/tcp.ts';
import { requireServer } from '../sql/program.ts';
import { OWN_NAME, type Tunables } from '../sql/settings.ts';

const KEEPER = fileURLToPath(new URL('./keeper.ts', import.meta.url));

/** The options of every server that Gong starts. */
export const SERVER_OPTIONS = {
  unix_socket_directories: '',
  max_connections: 500,
  max_wal_senders: 40,
  // Files in the data directory, so that a killed server leaves nothing in /dev/shm.
  dynamic_shared_memory_type: 'mmap',
  // A backend that crashes ends the node, and so the run reports it.
  restart_after_crash: 'off',
  // Workloads deadlock often. With the default of a second, clients would mostly wait.
  deadlock_timeout: '20ms',
  // The history has every aborted transaction already. LOG, FATAL and PANIC remain.
  log_min_messages: 'log',
  // Fetched packages come without LLVM.
  jit: 'off',
};

/** Where `postgres`, `initdb` and `pg_basebackup` are. */
export interface Programs {
  /** Empty when they are in PATH. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
  /** Where their packages are unpacked, if Gong fetched them. */
  readonly root?: string | undefined;
  /** What the node needs below `root`, beside PostgreSQL and libraries. */
  readonly moreFolders?: readonly string[];
}

/** What `keeper.ts` is told. */
export interface KeptPostgres {
  readonly programs: Programs;
  /** Who runs them if the keeper is root. */
  readonly user: string;
  readonly dataDir: string;
  /** The server's options. */
  readonly args: readonly string[];
  /** How a standby reaches the primary, as a connection string. The primary has none. */
  readonly primary: string | undefined;
  readonly server: Place;
  /** Where connections arrive that came through a link. */
  readonly behindLinks: Place;
}

/** The command of a node on this machine. */
export function localNode(request: LaunchRequest, tunables: Tunables): LaunchSpec {
  const node = nodeOf(request, tunables);
  const { file, env, root } = requireServer('postgres', request.version);
  // PATH often has links to only some of the programs.
  const folder = path.dirname(root === undefined ? realpathSync(file) : file);
  const kept: KeptPostgres = { ...node, programs: { folder, env, root }, user: 'nobody' };
  // Each backend calls setsid.
  return {
    command: process.execPath,
    args: [KEEPER, JSON.stringify(kept)],
    env: {},
    hasDetachedChildren: true,
  };
}

/** The command of a node in the image `postgres`. */
export function containerNode(request: LaunchRequest, tunables: Tunables): LaunchSpec {
  const programs = { folder: '', env: {} };
  const kept: KeptPostgres = { ...nodeOf(request, tunables), programs, user: 'postgres' };
  return { command: 'node', args: ['/gong/postgres-keeper.mjs', JSON.stringify(kept)], env: {} };
}

function nodeOf(
  request: LaunchRequest,
  tunables: Tunables,
): Omit<KeptPostgres, 'programs' | 'user'> {
  const { node, dataDir, host, clientPort, peerPort, peers, initial } = request;
  const link = peers.find(({ id }) => id === initial[0]);
  const primary =
    link && `host=${link.host} port=${link.port} user=${OWN_NAME} application_name=${node}`;
  const options = {
    listen_addresses: host,
    port: clientPort,
    ...SERVER_OPTIONS,
    wal_keep_size: peers.length === 0 ? 0 : '1GB',
    wal_retrieve_retry_interval: '200ms',
    hot_standby_feedback: 'on',
    ...(primary === undefined
      ? commitOptions(tunables['replication'], initial.length - 1)
      : { primary_conninfo: primary }),
  };
  return {
    dataDir: path.resolve(dataDir),
    args: Object.entries(options).flatMap(([name, value]) => ['-c', `${name}=${value}`]),
    primary,
    server: { host, port: clientPort },
    behindLinks: { host, port: peerPort },
  };
}

/** A synchronous commit waits for every standby, since clients read from every standby. */
function commitOptions(
  replication: string | undefined,
  standbys: number,
): Readonly<Record<string, string>> {
  if (replication === 'async') return {};
  if (standbys === 0) {
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E469',
      what: `postgres.replication=${replication} needs a standby`,
      why: 'the run has one node, which is the primary',
      fix: 'pass --nodes 2 or more',
    });
  }
  return {
    synchronous_standby_names: `ANY ${standbys} (*)`,
    synchronous_commit: replication === 'apply' ? 'remote_apply' : 'on',
  };
}
