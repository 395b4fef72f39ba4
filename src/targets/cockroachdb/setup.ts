import type { ProbeFailure } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { plural } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { COCKROACH_ISOLATION_QUERIES, requireIsolationLevel } from '../postgres/isolation.ts';
import { PG_DRIVER_AND_DIALECT } from '../postgres/wire.ts';
import { Connection, describeError } from '../sql/connection.ts';
import { DEFAULT_LOGIN_NAME } from '../sql/settings.ts';
import { KV_TABLE_NAME, type QueryFunction, type SqlIsolationLevel } from '../sql/wire.ts';

export const HISTORICAL_READ_AGE_SECONDS = 1;

const ROOT_LOGIN = { user: 'root', database: 'defaultdb', password: '' };
const ATTEMPT_TIMEOUT_NS = 60 * SECOND;

/** Each statement can be repeated. */
const SETUP_STATEMENTS = [
  'SET CLUSTER SETTING diagnostics.reporting.enabled = false',
  'SET CLUSTER SETTING diagnostics.reporting.send_crash_reports = false',
  // The table must stay in one range, so that it has one leaseholder.
  'SET CLUSTER SETTING kv.range_split.by_load_enabled = false',
  `CREATE DATABASE IF NOT EXISTS ${DEFAULT_LOGIN_NAME}`,
  `USE ${DEFAULT_LOGIN_NAME}`,
  PG_DRIVER_AND_DIALECT.createTable,
  // CockroachDB gives a new table its own range only later, or never.
  `ALTER TABLE ${KV_TABLE_NAME} SPLIT AT VALUES ('')`,
  `CREATE USER IF NOT EXISTS ${DEFAULT_LOGIN_NAME}`,
  `GRANT ALL ON TABLE ${KV_TABLE_NAME} TO ${DEFAULT_LOGIN_NAME}`,
];

const DEFAULT_REPLICA_COUNT = 3;

/** Prepares a new cluster in the background, because that takes longer than a probe may. */
export class ClusterSetup {
  readonly #url: string;
  readonly #nodes: number;
  readonly #isolation: SqlIsolationLevel;
  #rangeId: string | undefined;
  #state: { readonly rangeId: string } | ProbeFailure | UserError = {
    failure: 'the cluster is not initialized yet',
  };
  #isAttempting = false;

  constructor(url: string, nodes: number, isolation: SqlIsolationLevel) {
    this.#url = url;
    this.#nodes = nodes;
    this.#isolation = isolation;
  }

  /**
   * Returns the table's range once the cluster is ready. Until then, it starts an attempt unless one
   * is running, and returns the result of the last one.
   *
   * @throws UserError (`usage`, GONG-E570) if this version lacks the isolation level
   */
  advance(): { readonly rangeId: string } | ProbeFailure {
    if (this.#state instanceof UserError) throw this.#state;
    if ('failure' in this.#state && !this.#isAttempting) void this.#attempt();
    return this.#state;
  }

  async #attempt(): Promise<void> {
    this.#isAttempting = true;
    const wire = PG_DRIVER_AND_DIALECT;
    using connection = new Connection({ url: this.#url, portDefault: 0, wire, login: ROOT_LOGIN });
    try {
      this.#state = await connection.runInSession(ATTEMPT_TIMEOUT_NS, async (query) => {
        this.#rangeId ??= await setUpCluster(query, this.#nodes, this.#isolation);
        const incomplete = await countIncompleteRanges(query, this.#nodes);
        return incomplete === 0
          ? { rangeId: this.#rangeId }
          : { failure: `some nodes still lack a replica of ${plural(incomplete, 'range')}` };
      });
    } catch (error) {
      this.#state = error instanceof UserError ? error : { failure: describeError(wire, error) };
    } finally {
      this.#isAttempting = false;
    }
  }
}

/** Creates the table and its user. Returns the id of the range that holds all rows. */
async function setUpCluster(
  query: QueryFunction,
  nodes: number,
  isolation: SqlIsolationLevel,
): Promise<string> {
  if (isolation !== 'serializable') {
    const setting = `sql.txn.${isolation.replace('-', '_')}_isolation.enabled`;
    await setIfKnown(query, `CLUSTER SETTING ${setting} = true`);
  }
  await requireIsolationLevel(query, isolation, { ...COCKROACH_ISOLATION_QUERIES, remedies: {} });
  if (nodes > DEFAULT_REPLICA_COUNT) {
    const zones = await query("SELECT string_agg(target, ',') FROM [SHOW ALL ZONE CONFIGURATIONS]");
    for (const zone of zones.value?.split(',') ?? [])
      await query(`ALTER ${zone} CONFIGURE ZONE USING num_replicas = ${nodes}`);
  }
  for (const statement of SETUP_STATEMENTS) await query(statement);
  const { value } = await query(
    `SELECT range_id FROM [SHOW RANGES FROM TABLE ${KV_TABLE_NAME}] WHERE start_key LIKE '%/""'`,
  );
  if (value === undefined) throw new Error(`the table ${KV_TABLE_NAME} has no range`);
  // A historical read would fail until the table and its privileges existed at its timestamp.
  await query(`SELECT pg_sleep(${HISTORICAL_READ_AGE_SECONDS})`);
  return value;
}

/** Checks a cluster that the user configures. A user who may not see the ranges has nothing to wait for. */
export async function hasDefaultReplicas(query: QueryFunction, nodes: number): Promise<boolean> {
  try {
    return (await countIncompleteRanges(query, Math.min(nodes, DEFAULT_REPLICA_COUNT))) === 0;
  } catch (error) {
    if (PG_DRIVER_AND_DIALECT.classifyError(error) === undefined) throw error;
    return true;
  }
}

/** A new cluster has all data on its first node, and does not survive the loss of that node. */
async function countIncompleteRanges(query: QueryFunction, nodes: number): Promise<number> {
  // Recent versions hide crdb_internal without this variable.
  await setIfKnown(query, 'allow_unsafe_internals = true');
  const { value } = await query(
    `SELECT count(*) FROM crdb_internal.ranges_no_leases WHERE array_length(replicas, 1) < ${nodes}`,
  );
  return Number(value);
}

/** Ignores the error of a version that lacks the setting. */
async function setIfKnown(query: QueryFunction, assignment: string): Promise<void> {
  await query(`SET ${assignment}`).catch((error: unknown) => {
    if (PG_DRIVER_AND_DIALECT.classifyError(error) === undefined) throw error;
  });
}
