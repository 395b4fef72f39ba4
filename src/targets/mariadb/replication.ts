/** Reads the part that a MariaDB or MySQL server has in an asynchronous replication. */
import type { ReplicationDialect, ReplicationState } from '../sql/replication.ts';
import type { CatchUpCheck, QueryFunction, QueryResult } from '../sql/wire.ts';
import { MYSQL_DRIVER_AND_DIALECT } from './wire.ts';

const VARIABLES = [
  'server_id',
  'server_uuid',
  'hostname',
  'port',
  'datadir',
  'version',
  'read_only',
  'innodb_read_only',
  'gtid_binlog_pos',
  'wsrep_on',
  'group_replication_group_name',
  'group_replication_single_primary_mode',
];
const VARIABLES_SQL = `SHOW GLOBAL VARIABLES WHERE Variable_name IN ('${VARIABLES.join("', '")}')`;

/** Every user may read these counters. MySQL 8 has none of them. */
const COUNTERS_SQL =
  "SHOW GLOBAL STATUS WHERE Variable_name IN ('Slave_running', 'Slaves_running', 'Slaves_connected')";

/** The errors for a missing privilege. */
const DENIED_ERRNOS: ReadonlySet<string> = new Set(['1044', '1045', '1142', '1227']);

/** The errors for an unknown statement: a syntax error, an unsupported feature, and a proxy's general error. */
const UNSUPPORTED_ERRNOS: ReadonlySet<string> = new Set(['1064', '1105', '1149', '1235']);

type Fields = ReadonlyMap<string, string>;

export const MYSQL_REPLICATION: ReplicationDialect = {
  privilege: 'REPLICA MONITOR (in MySQL, REPLICATION CLIENT)',
  demotesInPlace: true,
  async readState(query) {
    const state = await readState(query);
    const mayBeReplica = state.readOnly !== 'no' || state.sources.length > 0;
    if (!mayBeReplica && state.replication !== 'running') return state;
    // A proxy may send single reads to a replica, but a transaction goes where the writes go.
    if ((await tryQuery(query, 'BEGIN')) === undefined) return state;
    const ofWriter = await readState(query);
    await query('ROLLBACK');
    return ofWriter;
  },
  inspectTable: async () => [],
};

async function readState(query: QueryFunction): Promise<ReplicationState> {
  const variables = await readPairs(query, VARIABLES_SQL);
  const get = (name: string): string => variables.get(name) ?? '';
  const isOn = (name: string): boolean => /^(?:ON|1|NO_LOCK\w*)$/.test(get(name));
  const isPeer =
    isOn('wsrep_on') ||
    get('version').includes('-TiDB') ||
    (get('group_replication_group_name') !== '' && !isOn('group_replication_single_primary_mode'));
  const channels = isPeer ? [] : await readChannels(query, get('version').includes('MariaDB'));
  const counters = channels?.length === 0 ? undefined : await readPairs(query, COUNTERS_SQL);
  const count = (name: string): number => Number(counters?.get(name) ?? Number.NaN);
  const isRunning =
    channels?.some((one) => [one.get('io_running'), one.get('sql_running')].some(isActive)) ??
    (counters?.get('slave_running') === 'ON' || count('slaves_running') > 0);
  const idle = channels === undefined ? 'hidden' : channels.length > 0 ? 'stopped' : 'none';
  const latest = get('gtid_binlog_pos').split(',');
  return {
    id: ['server_id', 'server_uuid', 'hostname', 'port', 'datadir'].map(get).join(' '),
    aliases: [get('server_id')],
    replication: isRunning ? 'running' : idle,
    sources: (channels ?? []).map((one) => ({
      alias: one.get('server_id') ?? '',
      name: `${one.get('host')}:${one.get('port')}`,
    })),
    hidesSources: channels === undefined,
    readOnly: isOn('innodb_read_only') ? 'enforced' : isOn('read_only') ? 'set' : 'no',
    isPeer,
    // In a ring, the source is also a replica.
    mayLead: count('slaves_connected') !== 0,
    wroteLast: latest.every((gtid) => gtid.split('-')[1] === get('server_id')),
  };
}

/** A thread that is still connecting will apply what it has missed. */
function isActive(thread: string | undefined): boolean {
  return thread !== undefined && thread !== 'No';
}

/**
 * Returns the status of each source, by column names without `Master_` and their like. Returns undefined
 * if the user lacks the privilege, and no source for a server that has none of the statements.
 */
async function readChannels(
  query: QueryFunction,
  isMariadb: boolean,
): Promise<readonly Fields[] | undefined> {
  for (const subject of isMariadb ? ['ALL SLAVES'] : ['REPLICA', 'SLAVE']) {
    try {
      const { rows, columns } = await query(`SHOW ${subject} STATUS`);
      const names = columns.map((name) =>
        name.toLowerCase().replace(/^(?:master|source|slave|replica)_/, ''),
      );
      return rows.map((row) => new Map(names.map((name, i) => [name, String(row[i])])));
    } catch (error) {
      const code = MYSQL_DRIVER_AND_DIALECT.classifyError(error)?.code;
      if (code === undefined) throw error;
      if (DENIED_ERRNOS.has(code)) return undefined;
      if (!UNSUPPORTED_ERRNOS.has(code)) throw error;
    }
  }
  return [];
}

async function readPairs(query: QueryFunction, sql: string): Promise<Fields> {
  const rows = (await tryQuery(query, sql))?.rows ?? [];
  return new Map(rows.map(([name, value]) => [String(name).toLowerCase(), String(value)]));
}

/** Returns undefined for a statement that a compatible server does not support. */
async function tryQuery(query: QueryFunction, sql: string): Promise<QueryResult | undefined> {
  try {
    return await query(sql);
  } catch (error) {
    const code = MYSQL_DRIVER_AND_DIALECT.classifyError(error)?.code ?? '';
    if (UNSUPPORTED_ERRNOS.has(code) || DENIED_ERRNOS.has(code)) return undefined;
    throw error;
  }
}

/** Implements `SqlDatabaseDefinition.markWrites`, for Galera and for MariaDB's replicas. */
export async function markGtidPosition(primary: QueryFunction): Promise<CatchUpCheck> {
  const position = (await readPairs(primary, VARIABLES_SQL)).get('gtid_binlog_pos') ?? '';
  return async (replica) => {
    if ((await readPairs(replica, VARIABLES_SQL)).get('wsrep_on') !== 'ON')
      return (await replica('SELECT MASTER_GTID_WAIT(?, 0)', [position])).value === '0';
    // The start of a transaction then waits for everything that the cluster has committed.
    for (const sql of ['SET SESSION wsrep_sync_wait = 1', 'BEGIN', 'COMMIT']) await replica(sql);
    return true;
  };
}
