/** Reads the physical and logical replication of a PostgreSQL database. Every user may read these catalogs. */
import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';
import type { ReplicationDialect, ReplicationState, SqlServer } from '../sql/replication.ts';
import { type CatchUpCheck, KV_TABLE_NAME, type QueryFunction } from '../sql/wire.ts';
import { PG_DRIVER_AND_DIALECT } from './wire.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';

/** A proxy sends a statement with `pg_is_in_recovery` where the writes go. */
const SERVER_SQL = `
SELECT pg_is_in_recovery()::text, concat(inet_server_addr(), ':', inet_server_port(), '/', current_database())`;

const SYSTEM_ID_SQL = 'SELECT system_identifier::text FROM pg_control_system()';

const SUBSCRIPTIONS_SQL = `
SELECT quote_ident(subname), subenabled::text, array_to_json(subpublications)::text,
  EXISTS (SELECT 1 FROM pg_subscription_rel WHERE srsubid = s.oid AND srrelid = to_regclass('${KV_TABLE_NAME}'))::text
FROM pg_subscription s
WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database()) ORDER BY 1`;

const PUBLICATIONS_SQL = `
SELECT pubname, quote_ident(pubname), puballtables::text FROM pg_publication ORDER BY 1`;

/** The catalog exists since PostgreSQL 15. */
const SCHEMA_PUBLICATIONS_SQL = `
SELECT pubname FROM pg_publication p, pg_publication_namespace, pg_namespace n
WHERE pnpubid = p.oid AND pnnspid = n.oid AND nspname = current_schema()`;

const TABLE_PUBLICATIONS_SQL = `
SELECT pubname FROM pg_publication p, pg_publication_rel
WHERE prpubid = p.oid AND prrelid = to_regclass('${KV_TABLE_NAME}')`;

const TABLE_SQL = `
SELECT quote_ident(coalesce(nspname, current_schema(), 'public')), (c.oid IS NOT NULL)::text, quote_ident(current_user)
FROM (SELECT 1) one
LEFT JOIN pg_class c ON c.oid = to_regclass('${KV_TABLE_NAME}')
LEFT JOIN pg_namespace n ON n.oid = relnamespace`;

/** By default, a slot has the name of its subscription. */
const SLOTS_SQL = `
SELECT quote_ident(slot_name) FROM pg_replication_slots
WHERE plugin = 'pgoutput' AND database = current_database() AND NOT temporary ORDER BY 1`;

/** Classes of SQLSTATE: an unsupported feature, an unknown name or a missing privilege, and an internal error. */
const UNSUPPORTED_PATTERN = /^(?:0A|42|XX)/;

interface Subscription {
  /** As a quoted identifier. */
  readonly name: string;
  readonly isEnabled: boolean;
  readonly publications: readonly string[];
  readonly hasTable: boolean;
}

interface Publication {
  readonly name: string;
  readonly quoted: string;
  /** Whether the publication has Gong's table, or would have it after its creation. */
  readonly takesTable: boolean;
}

/** Gong's table as one endpoint sees it. */
interface InspectedDatabase {
  readonly server: SqlServer;
  readonly schema: string;
  readonly hasTable: boolean;
  readonly user: string;
  readonly publications: readonly Publication[];
  readonly subscriptions: readonly Subscription[];
  readonly slots: readonly string[];
}

export const POSTGRES_REPLICATION: ReplicationDialect = {
  privilege: 'SELECT on pg_subscription',
  // A primary must restart to become a standby.
  demotesInPlace: false,
  readState,
  async inspectTable(servers, inSession) {
    const databases = await Promise.all(
      servers
        .filter(({ state }) => state.readOnly === 'no')
        .map((server) => inSession(server.url, (query) => inspect(server, query))),
    );
    const subscribers = databases.filter(
      ({ server, subscriptions }) => server.role === 'replica' && subscriptions.length > 0,
    );
    const primaries = databases.filter(({ server }) => server.role !== 'replica');
    for (const primary of primaries) requirePreparedTable(primary, subscribers);
    return [...new Set(databases.flatMap(describePublications))];
  },
};

async function readState(query: QueryFunction): Promise<ReplicationState> {
  const [[inRecovery, address = ''] = []] = await readRows(query, SERVER_SQL);
  const [[systemId] = []] = await readRows(query, SYSTEM_ID_SQL);
  const system = systemId === undefined ? [] : [`system ${systemId}`];
  const common = { hidesSources: false, isPeer: false, wroteLast: false };
  if (inRecovery === 'true') {
    return {
      ...common,
      id: `standby ${address}`,
      aliases: [],
      replication: 'running',
      sources: system.map((alias) => ({ alias, name: 'another server' })),
      readOnly: 'enforced',
      mayLead: false,
    };
  }
  const subscriptions = await readSubscriptions(query);
  const published = (await readRows(query, PUBLICATIONS_SQL)).map(
    ([name]) => `publication ${name}`,
  );
  const idle = subscriptions.length > 0 ? 'stopped' : 'none';
  return {
    ...common,
    // A subscriber may be a copy of its publisher, with the same system identifier.
    id: [address, ...system, ...subscriptions.map(({ name }) => name)].join(' '),
    aliases: [...system, ...published],
    replication: subscriptions.some(({ isEnabled }) => isEnabled) ? 'running' : idle,
    sources: subscriptions
      .flatMap(({ publications }) => publications)
      .map((name) => ({ alias: `publication ${name}`, name: `the publication ${name}` })),
    readOnly: 'no',
    mayLead: published.length > 0 || subscriptions.every(({ hasTable }) => !hasTable),
  };
}

async function readSubscriptions(query: QueryFunction): Promise<readonly Subscription[]> {
  return (await readRows(query, SUBSCRIPTIONS_SQL)).map(
    ([name = '', isEnabled, publications = '[]', hasTable]) => ({
      name,
      isEnabled: isEnabled === 'true',
      publications: JSON.parse(publications) as readonly string[],
      hasTable: hasTable === 'true',
    }),
  );
}

async function inspect(server: SqlServer, query: QueryFunction): Promise<InspectedDatabase> {
  const [[schema = 'public', hasTable, user = ''] = []] = await readRows(query, TABLE_SQL);
  const taking = [
    ...(await readRows(query, SCHEMA_PUBLICATIONS_SQL)),
    ...(await readRows(query, TABLE_PUBLICATIONS_SQL)),
  ].flat();
  const publications = (await readRows(query, PUBLICATIONS_SQL)).map(
    ([name = '', quoted = '', hasAll]) => ({
      name,
      quoted,
      takesTable: hasAll === 'true' || taking.includes(name),
    }),
  );
  const subscriptions = await readSubscriptions(query);
  const slots = (await readRows(query, SLOTS_SQL)).flat();
  return {
    server,
    schema,
    hasTable: hasTable === 'true',
    user,
    publications,
    subscriptions,
    slots,
  };
}

function describePublications({ server, publications }: InspectedDatabase): readonly string[] {
  return publications.map(
    ({ name, takesTable }) =>
      `${server.node} has the publication ${name}, ${takesTable ? 'with' : 'without'} ${KV_TABLE_NAME}`,
  );
}

/** A subscriber stops at the first change of a published table that it lacks. */
function requirePreparedTable(
  primary: InspectedDatabase,
  subscribers: readonly InspectedDatabase[],
): void {
  const taking = primary.publications.filter(({ takesTable }) => takesTable);
  if (!primary.hasTable && taking.length > 0) {
    throw refuse(primary, subscribers, {
      what: `the publication ${taking.map(({ name }) => name).join(' and ')} would take Gong's new table`,
      why: "a subscriber that lacks the table stops applying all changes, including the application's",
    });
  }
  const unprepared = subscribers.filter(
    ({ subscriptions }) => !subscriptions.some(({ hasTable }) => hasTable),
  );
  const [first] = unprepared;
  if (first === undefined) return;
  const schemas =
    first.schema === primary.schema
      ? ''
      : `; its user also has the schema ${first.schema} instead of ${primary.schema} in search_path`;
  throw refuse(primary, unprepared, {
    what: `the subscriber ${first.server.node} does not receive Gong's table`,
    why: `no subscription of it lists ${KV_TABLE_NAME}, so every write would appear as missing${schemas}`,
  });
}

function refuse(
  primary: InspectedDatabase,
  subscribers: readonly InspectedDatabase[],
  problem: { readonly what: string; readonly why: string },
): UserError {
  const table = `${primary.schema}.${KV_TABLE_NAME}`;
  const create = `${PG_DRIVER_AND_DIALECT.createTable.replace(KV_TABLE_NAME, () => table)};`;
  const subscriptions = subscribers.flatMap((one) => one.subscriptions);
  const subscribed = subscriptions.flatMap(({ publications }) => publications);
  const additions = primary.publications
    .filter(({ name, takesTable }) => !takesTable && subscribed.includes(name))
    .map(({ quoted }) => `ALTER PUBLICATION ${quoted} ADD TABLE ${table};`);
  const known =
    subscriptions.length > 0 ? [...new Set(subscriptions.map(({ name }) => name))] : primary.slots;
  const readers = new Set(
    (subscribers.length > 0 ? subscribers : [primary]).map(({ user }) => user),
  );
  const steps = [
    [
      '-- 1. on each subscriber, also on those of a subscriber',
      create,
      `GRANT SELECT ON ${table} TO ${[...readers].join(', ')}; -- only to measure its lag`,
    ],
    [
      '-- 2. on the primary',
      create,
      `ALTER TABLE ${table} OWNER TO ${primary.user};`,
      ...additions,
    ],
    [
      '-- 3. on each subscriber, for its own subscription',
      ...(known.length > 0 ? known : ['NAME']).map(
        (name) => `ALTER SUBSCRIPTION ${name} REFRESH PUBLICATION;`,
      ),
    ],
  ];
  const lines = steps.flat().map((line) => `\n        ${escapeToOneLine(line)}`);
  return usageError({
    code: 'GONG-E917',
    ...problem,
    fix: `use a database without a publication, or prepare the servers in this order:${lines.join('')}`,
  });
}

/** Returns no rows if an older or a compatible server lacks the catalog or the function. */
async function readRows(query: QueryFunction, sql: string): Promise<readonly string[][]> {
  try {
    return (await query(sql)).rows.map((row) => row.map(String));
  } catch (error) {
    const code = PG_DRIVER_AND_DIALECT.classifyError(error)?.code ?? '';
    if (UNSUPPORTED_PATTERN.test(code)) return [];
    throw error;
  }
}

/** Implements `SqlDatabaseDefinition.markWrites`. */
export async function markWalPosition(primary: QueryFunction): Promise<CatchUpCheck> {
  // Unlike the flushed position, this one includes asynchronous commits.
  const { value: position = '0/0' } = await primary('SELECT pg_current_wal_insert_lsn()');
  // A standby never reaches a position that follows the header of an empty page: 24 or 40 bytes.
  const sql = `
SELECT NOT pg_is_in_recovery() OR mark - pg_last_wal_replay_lsn() <=
  CASE WHEN (mark - '0/0') % 8192 IN (24, 40) THEN (mark - '0/0') % 8192 ELSE 0 END
FROM (SELECT ?::pg_lsn AS mark) marked`;
  return async (replica) => (await replica(sql, [position])).value === 't';
}
