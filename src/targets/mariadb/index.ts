import type { Weakness } from '../../contracts/anomaly.ts';
import type { Target } from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import { anyServerHasSetting, type ServerSettings } from '../sql/server-settings.ts';
import type { SqlSettings } from '../sql/settings.ts';
import {
  LOST_COMMIT_ANOMALIES,
  type GuaranteeContext,
  type DocumentedGuarantee,
  makeSqlTarget,
  type SqlDatabaseDefinition,
} from '../sql/target.ts';
import { KV_TABLE_NAME, type QueryFunction } from '../sql/wire.ts';
import { mariadbLaunchSpec } from './launch.ts';
import { findMemoryTable } from './memory-tables.ts';
import {
  isReadOnlyReplica,
  isVariableEnabled,
  prepareMariadbSession,
  setSessionDefaults,
  queryIfVariableExists,
  SERVER_DEFAULT_READ_MODE,
  waitsForReads,
} from './session.ts';
import { MYSQL_DRIVER_AND_DIALECT } from './wire.ts';
import { deriveServerSettings, MARIADB_OPTION_RULES } from './options.ts';
import { limitLossTo } from '../unsynced-weakness.ts';
import { SECOND } from '../../lib/duration.ts';
import { markGtidPosition, MYSQL_REPLICATION } from './replication.ts';

/** See `SYNC_BINLOG_FLAGS` in `launch.ts`. */
const UNSYNCED_COMMIT_WEAKNESS: Weakness = {
  // If the undone write overlapped the previous one, the history cannot show which read was wrong.
  allows: ['dirty-read', 'stale-or-lost'],
  note: 'without a synced binary log, InnoDB makes a commit visible before it is durable, and a crash may undo it',
  faults: ['may-crash-node'],
};

/** The members that MariaDB and MySQL share. */
const INNODB_SYSTEM_BASE = {
  wire: MYSQL_DRIVER_AND_DIALECT,
  portDefault: 3306,
  // Galera would block the commits of all clients while it replicates a statement without LOCAL.
  analyzeTable: `ANALYZE LOCAL TABLE ${KV_TABLE_NAME}`,
  levels: ['read-uncommitted', 'read-committed', 'repeatable-read', 'serializable'],
  documentedGuarantee,
  prepareSession: prepareMariadbSession,
  readSettings,
  isStandby: isReadOnlyReplica,
  requireOneStore,
  replication: MYSQL_REPLICATION,
  unconfiguredReadMode: SERVER_DEFAULT_READ_MODE,
  footprint: { findVolatileData: findMemoryTable },
  fatalPatterns: [
    /InnoDB: Assertion failure/,
    /Assertion `.*' failed/,
    /WSREP: Inconsistency detected/,
  ],
} as const satisfies Partial<SqlDatabaseDefinition>;

/** Creates the MariaDB target: one server, or a multi-primary Galera cluster. */
export function makeMariadbTarget(): Target {
  return makeSqlTarget({
    ...INNODB_SYSTEM_BASE,
    name: 'mariadb',
    otherPorts: [4444, 4567, 4568],
    choices: { snapshotIsolation: ['false', 'true'] },
    sessionChoices: { snapshotIsolation: (is) => `SET SESSION innodb_snapshot_isolation = ${is}` },
    readModes: ['sync-wait', 'local', SERVER_DEFAULT_READ_MODE],
    readVersion: (query) => readProductVersion(query, 'MariaDB'),
    dataFiles: ['data/ib*', 'data/gong/*.ibd', 'data/galera.cache'],
    launch: mariadbLaunchSpec,
    markWrites: markGtidPosition,
    optionRules: MARIADB_OPTION_RULES,
    deriveSettings: deriveServerSettings,
    isDurable: (nodes, servers) =>
      nodes === 1 &&
      servers['innodb_doublewrite'] === undefined &&
      durabilityWeaknesses(servers).length === 0,
    settingWarnings: (config, { nodes, isLaunched }) =>
      nodes === 1 ? [] : galeraWarnings(config, isLaunched),
  });
}

/** Creates the MySQL target, for servers that the user runs. */
export function makeMysqlTarget(): Target {
  return makeSqlTarget({
    ...INNODB_SYSTEM_BASE,
    name: 'mysql',
    otherPorts: [33_060, 33_061],
    readModes: ['default', SERVER_DEFAULT_READ_MODE],
    readVersion: (query) => readProductVersion(query, 'MySQL'),
  });
}

/** Both targets work with both servers, so the result names a server that differs from the target. */
async function readProductVersion(
  query: QueryFunction,
  expected: 'MariaDB' | 'MySQL',
): Promise<string | undefined> {
  const text = await readVersion(query);
  if (text === undefined) return undefined;
  // The packager's name follows the version: `10.11.18-MariaDB-0+deb12u1`.
  const [product, version] = text.includes('-MariaDB')
    ? ['MariaDB', text.replace(/-MariaDB.*/, '')]
    : ['MySQL', text];
  return product === expected ? version : `client on ${product} ${version}`;
}

/** Creates the TiDB target. Repeatable read, its strongest level, is snapshot isolation. */
export function makeTidbTarget(): Target {
  return makeSqlTarget({
    name: 'tidb',
    wire: MYSQL_DRIVER_AND_DIALECT,
    portDefault: 4000,
    analyzeTable: `ANALYZE TABLE ${KV_TABLE_NAME}`,
    otherPorts: [10_080],
    levels: ['read-committed', 'repeatable-read'],
    choices: { txnMode: ['optimistic', 'pessimistic'] },
    sessionChoices: { txnMode: (mode) => `SET SESSION tidb_txn_mode = '${mode}'` },
    // In a pessimistic transaction a write sees the latest row and not the snapshot, as in InnoDB.
    documentedGuarantee: ({ isolation, txnMode }) => ({
      isolation:
        isolation === 'repeatable-read' && txnMode === 'optimistic'
          ? 'snapshot-isolation'
          : 'read-committed',
    }),
    async prepareSession(query, config) {
      await setSessionDefaults(query, config);
      // Read committed takes effect only in pessimistic transactions.
      const mode = config.isolation === 'read-committed' ? 'pessimistic' : config['txnMode'];
      await query(`SET SESSION tidb_txn_mode = '${mode}', tidb_retry_limit = 0`);
      return {};
    },
    // The version of MySQL that TiDB imitates comes first: `8.0.11-TiDB-v8.5.0`.
    readVersion: async (query) => (await readVersion(query))?.replace(/.*-TiDB-v?/, ''),
  });
}

async function readVersion(query: QueryFunction): Promise<string | undefined> {
  return (await query('SELECT VERSION()')).value;
}

/** @throws UserError (`usage`, GONG-E572) when snapshot isolation is requested but unsupported */
async function readSettings(
  query: QueryFunction,
  _: SqlSettings,
  { snapshotIsolation: requested }: ServerSettings,
): Promise<ServerSettings> {
  const hasSnapshotIsolation = await isVariableEnabled(query, 'innodb_snapshot_isolation');
  if (requested === 'true' && hasSnapshotIsolation === undefined) {
    throw usageError({
      code: 'GONG-E572',
      what: 'mariadb.snapshotIsolation=true needs a newer server',
      why: 'the server has no variable innodb_snapshot_isolation',
      fix: 'upgrade the server, or remove the setting',
    });
  }
  const read = async (name: string): Promise<string> =>
    (await queryIfVariableExists(query, `SELECT @@${name}`)) ?? '';
  const hasBinlog = (await isVariableEnabled(query, 'log_bin')) === true;
  const flush = await read('innodb_flush_log_at_trx_commit');
  const isGalera = (await isVariableEnabled(query, 'wsrep_on')) === true;
  return {
    snapshotIsolation: requested ?? String(hasSnapshotIsolation === true),
    galera: String(isGalera),
    ...(isGalera && { wsrep_sync_wait: await read('wsrep_sync_wait') }),
    readOnly: String((await isVariableEnabled(query, 'read_only')) === true),
    syncedBinlog: String(hasBinlog && (await read('sync_binlog')) === '1'),
    innodb_flush_log_at_trx_commit: flush,
    ...(['0', '2'].includes(flush) && {
      innodb_flush_log_at_timeout: (await read('innodb_flush_log_at_timeout')) || '1',
    }),
  };
}

/** Clients write to every node, and a write to a replica would appear as lost on the others. */
function requireOneStore(servers: readonly ServerSettings[]): void {
  const writable = servers.filter(({ readOnly }) => readOnly === 'false');
  if (writable.length < 2 || writable.every(({ galera }) => galera === 'true')) return;
  throw usageError({
    code: 'GONG-E818',
    what: `${writable.length} servers accept writes, but they are not a Galera cluster`,
    why: 'the other servers would not see the writes to a replica, which would appear as lost',
    fix: 'start the replicas with --read-only and use an unprivileged user, or name only the primary in --services',
  });
}

function documentedGuarantee(
  config: SqlSettings,
  { nodes, readMode, servers }: GuaranteeContext,
): DocumentedGuarantee {
  const isOwnCluster = nodes > 1 && servers['syncedBinlog'] === undefined;
  // Galera nodes that Gong starts have no binary log. A commit survives as long as one node does.
  const weaknesses = isOwnCluster
    ? [UNSYNCED_COMMIT_WEAKNESS, ...durabilityWeaknesses(servers)].map((one) => ({
        ...one,
        faults: ['crashes-cluster'],
      }))
    : durabilityWeaknesses(servers);
  const single = { ...singleServerGuarantee(config), weaknesses };
  // A single endpoint may be one node of a cluster, or a load balancer.
  if (nodes === 1 && !anyServerHasSetting(servers, 'galera', 'true')) return single;
  // Galera's manual, "Isolation Levels": no weaker than on one server, but serializable holds only within a node.
  const isolation = single.isolation === 'serializable' ? 'read-committed' : single.isolation;
  // wsrep_sync_wait has no effect on a replica that is not a Galera node.
  const isLocal =
    readMode === SERVER_DEFAULT_READ_MODE
      ? !(servers['wsrep_sync_wait'] ?? '').split(',').every(waitsForReads)
      : readMode === 'local';
  const mayLag = isLocal || anyServerHasSetting(servers, 'galera', 'false');
  if (!mayLag) return { ...single, isolation };
  const { allows = [], note } = single.weaker ?? {};
  const notes = ['a node serves reads from its local state', ...(note === undefined ? [] : [note])];
  const weaker = { allows: ['stale-read' as const, ...allows], note: notes.join(', and ') };
  return { ...single, isolation, weaker };
}

function singleServerGuarantee({ isolation, snapshotIsolation }: SqlSettings): DocumentedGuarantee {
  if (isolation === 'read-uncommitted') {
    const note = 'reads see uncommitted writes';
    return { isolation, weaker: { allows: ['dirty-read', 'failed-write-visible'], note } };
  }
  if (isolation !== 'repeatable-read') return { isolation };
  // Without innodb_snapshot_isolation, writes see the latest row, so updates can be lost.
  return { isolation: snapshotIsolation === 'true' ? 'snapshot-isolation' : 'read-committed' };
}

/** Returns the weaknesses of servers that are less durable than Gong's default. */
function durabilityWeaknesses(servers: ServerSettings): readonly Weakness[] {
  const unsynced = ['0', '2'].find((value) =>
    anyServerHasSetting(servers, 'innodb_flush_log_at_trx_commit', value),
  );
  const note = `with innodb_flush_log_at_trx_commit=${unsynced} a crash may lose the latest commits`;
  // InnoDB flushes its log at this interval in seconds.
  const intervals = (servers['innodb_flush_log_at_timeout'] ?? '1').split(',').map(Number);
  const loss = {
    allows: LOST_COMMIT_ANOMALIES,
    note,
    ...limitLossTo(Math.max(1, ...intervals) * SECOND),
  };
  if (unsynced === '0') return [{ ...loss, faults: ['may-crash-node'] }];
  return [
    // With the value 2 a commit still reaches the page cache.
    ...(unsynced === '2' ? [{ ...loss, faults: ['may-lose-unsynced-data'] }] : []),
    ...(anyServerHasSetting(servers, 'syncedBinlog', 'false') ? [UNSYNCED_COMMIT_WEAKNESS] : []),
  ];
}

function galeraWarnings({ isolation }: SqlSettings, isLaunched: boolean): readonly string[] {
  const weak =
    'MariaDB guarantees serializable only within one node, so transactions are checked as ' +
    'read-committed. For a stronger test, pass --isolation repeatable-read --set ' +
    'mariadb.snapshotIsolation=true';
  const open =
    'Galera runs as root, and other users of this machine can connect to its loopback ports without a password';
  return [
    ...(isolation === 'serializable' ? [weak] : []),
    ...(isLaunched && process.getuid?.() === 0 ? [open] : []),
  ];
}
