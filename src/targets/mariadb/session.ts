import type { ProvenRollbackPredicate, SessionRules } from '../sql/client.ts';
import type { SqlSettings } from '../sql/settings.ts';
import { type QueryFunction, levelToSql } from '../sql/wire.ts';
import { MYSQL_DRIVER_AND_DIALECT } from './wire.ts';

const UNKNOWN_VARIABLE_ERRNO = '1193';
const DEADLOCK_ERRNO = '1213';

/** Reads, updates, deletes and inserts first wait for everything that the cluster has committed. */
const SYNC_WAIT_ALL = 7;
/** Reads do not wait. Writes do, or a compare-and-set would compare with a stale value. */
const SYNC_WAIT_WRITES = 6;

/** Reads wait if the server's own `wsrep_sync_wait` makes them. */
export const SERVER_DEFAULT_READ_MODE = 'server-default';

const PRIMARY_VIEW_ID_SQL = `
SELECT id.VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS id, information_schema.GLOBAL_STATUS state
WHERE id.VARIABLE_NAME = 'wsrep_cluster_conf_id'
AND state.VARIABLE_NAME = 'wsrep_cluster_status' AND state.VARIABLE_VALUE = 'Primary'`;

/** Sets autocommit and the isolation level, in MariaDB and in TiDB. */
export async function setSessionDefaults(
  query: QueryFunction,
  { isolation }: SqlSettings,
): Promise<void> {
  await query('SET SESSION autocommit = 1');
  await query(`SET SESSION TRANSACTION ISOLATION LEVEL ${levelToSql(isolation)}`);
}

/** Sets up a client's session in MariaDB. See `SqlDatabaseDefinition.prepareSession`. */
export async function prepareMariadbSession(
  query: QueryFunction,
  config: SqlSettings,
  { readMode, endpoints }: { readonly readMode: string; readonly endpoints: number },
): Promise<Partial<SessionRules>> {
  await setSessionDefaults(query, config);
  if (config['snapshotIsolation'] === 'true')
    await query('SET SESSION innodb_snapshot_isolation = ON');
  else await queryIfVariableExists(query, 'SET SESSION innodb_snapshot_isolation = OFF');
  const waits =
    readMode === SERVER_DEFAULT_READ_MODE
      ? waitsForReads(await queryIfVariableExists(query, 'SELECT @@wsrep_sync_wait'))
      : readMode !== 'local';
  await queryIfVariableExists(query, 'SET SESSION wsrep_sync_wait = 0, wsrep_retry_autocommit = 0');
  const mayBeGalera = endpoints > 1 || (await isVariableEnabled(query, 'wsrep_on')) === true;
  const syncWait = waits ? SYNC_WAIT_ALL : SYNC_WAIT_WRITES;
  const check = mayBeGalera
    ? createGaleraRollbackCheck(await readGaleraViewId(query), syncWait)
    : undefined;
  await setSyncWait(query, syncWait);
  return { readsReplica: isReadOnlyServer, ...(check && { isRolledBack: check }) };
}

/** The lowest bit of `wsrep_sync_wait` applies to reads. */
export function waitsForReads(syncWait: string | undefined): boolean {
  return Number(syncWait) % 2 === 1;
}

/** Aurora's replicas set only `innodb_read_only`. */
const ROLE_VARIABLES_SQL = "SELECT CONCAT(@@read_only, ' ', @@innodb_read_only)";

async function isReadOnlyServer(query: QueryFunction): Promise<boolean> {
  return /[1-9]|ON|NO_LOCK/i.test((await query(ROLE_VARIABLES_SQL)).value ?? '');
}

/** Returns whether the server is a read-only replica; undefined for a writable Galera node. */
export async function isReadOnlyReplica(query: QueryFunction): Promise<boolean | undefined> {
  if (await isReadOnlyServer(query)) return true;
  return (await isVariableEnabled(query, 'wsrep_on')) === true ? undefined : false;
}

/**
 * Galera reports a deadlock for a failed certification, which is a rollback. It reports the same error when a
 * node loses its group during a commit that a remote transaction has aborted (`certify_commit` in wsrep-lib's
 * transaction.cpp), and the other nodes may then apply that commit.
 *
 * SAFETY: a read with `wsrep_sync_wait` runs after every view change that the node has seen. If that read still
 * finds the primary view in which the session began, the node has not lost its group in between.
 */
function createGaleraRollbackCheck(
  viewId: string | undefined,
  syncWait: number,
): ProvenRollbackPredicate {
  return async (error, query) => {
    if (MYSQL_DRIVER_AND_DIALECT.classifyError(error)?.code !== DEADLOCK_ERRNO) return true;
    if (viewId === undefined) return false;
    if (syncWait === SYNC_WAIT_ALL) return (await readGaleraViewId(query)) === viewId;
    await setSyncWait(query, SYNC_WAIT_ALL);
    const currentId = await readGaleraViewId(query);
    await setSyncWait(query, syncWait);
    return currentId === viewId;
  };
}

/** Returns the number of Galera's current view; undefined outside a primary component. */
async function readGaleraViewId(query: QueryFunction): Promise<string | undefined> {
  try {
    return (await query(PRIMARY_VIEW_ID_SQL)).value;
  } catch (error) {
    if (MYSQL_DRIVER_AND_DIALECT.classifyError(error) === undefined) throw error;
    return undefined;
  }
}

async function setSyncWait(query: QueryFunction, syncWait: number): Promise<void> {
  await queryIfVariableExists(query, `SET SESSION wsrep_sync_wait = ${syncWait}`);
}

/** Reads a boolean variable; undefined when the server does not have it. */
export async function isVariableEnabled(
  query: QueryFunction,
  variable: string,
): Promise<boolean | undefined> {
  const value = await queryIfVariableExists(query, `SELECT @@${variable}`);
  return value === undefined ? undefined : value === '1' || value === 'ON';
}

/** Returns undefined for a variable that an older server or a build without Galera lacks. */
export async function queryIfVariableExists(
  query: QueryFunction,
  sql: string,
): Promise<string | undefined> {
  try {
    return (await query(sql)).value;
  } catch (error) {
    if (MYSQL_DRIVER_AND_DIALECT.classifyError(error)?.code !== UNKNOWN_VARIABLE_ERRNO) throw error;
    return undefined;
  }
}
