import type { IsolationLevel } from '../../../checker/index.ts';
import type { Weakness } from '../../contracts/anomaly.ts';
import type { Target } from '../../contracts/target.ts';
import { anyServerHasSetting, type ServerSettings } from '../sql/server-settings.ts';
import type { SqlSettings } from '../sql/settings.ts';
import {
  LOST_COMMIT_ANOMALIES,
  type DocumentedGuarantee,
  type SqlDatabaseDefinition,
  makeSqlTarget,
} from '../sql/target.ts';
import { KV_TABLE_NAME, type QueryFunction, type SqlIsolationLevel } from '../sql/wire.ts';
import { requireIsolationLevel, YUGABYTE_ISOLATION_QUERIES } from './isolation.ts';
import { containerLaunchSpec, localLaunchSpec } from './launch.ts';
import { findUnloggedTable } from './unlogged-tables.ts';
import { isYugabyteOutcomeUnknown, PG_DRIVER_AND_DIALECT } from './wire.ts';
import { findOption } from '../server-options.ts';
import { listDisabledParameters, POSTGRES_OPTION_RULES } from './options.ts';
import { isolationOnStandby, prepareCompatibleSession, preparePostgresSession } from './session.ts';
import { limitLossTo } from '../unsynced-weakness.ts';
import { parseDuration } from '../../lib/duration.ts';
import { markWalPosition, POSTGRES_REPLICATION } from './replication.ts';

/** The defaults shared by all systems that use PostgreSQL's protocol. */
export const PG_COMPATIBLE_SYSTEM_BASE: Pick<
  SqlDatabaseDefinition,
  'wire' | 'analyzeTable' | 'levels' | 'documentedGuarantee' | 'prepareSession' | 'readVersion'
> = {
  wire: PG_DRIVER_AND_DIALECT,
  // Otherwise the first reads would write hint bits, and autovacuum would start during a measurement.
  analyzeTable: `VACUUM ANALYZE ${KV_TABLE_NAME}`,
  levels: ['read-committed', 'repeatable-read', 'serializable'],
  documentedGuarantee: ({ isolation }) => ({ isolation: toIsolationLevel(isolation) }),
  prepareSession: (query, { isolation }, client) =>
    prepareCompatibleSession(query, isolation, client),
  // The packager's name follows the version: `15.18 (Debian 15.18-0+deb12u1)`.
  readVersion: async (query) => (await query('SHOW server_version')).value?.split(' ')[0],
};

/** A primary exposes commits in the order they leave its process array; a standby, in WAL order. */
const STANDBY_ORDER_WEAKNESS: Weakness = {
  allows: ['long-fork'],
  note: 'a standby may expose concurrent commits in a different order than the primary',
};

export const FATAL_LOG_PATTERNS: readonly RegExp[] = [/\bPANIC: /, /^TRAP: /];

/** Creates the PostgreSQL target: one primary without failover, plus hot standbys. */
export function makePostgresTarget(): Target {
  return makeSqlTarget({
    ...PG_COMPATIBLE_SYSTEM_BASE,
    name: 'postgres',
    portDefault: 5432,
    choices: { replication: ['async', 'sync', 'apply'] },
    launchChoices: ['replication'],
    optionRules: POSTGRES_OPTION_RULES,
    deriveSettings: (options) => {
      const delay = findOption(options, WRITER_DELAY)?.value;
      return {
        ...listDisabledParameters(options),
        ...(delay !== undefined && { [WRITER_DELAY]: delay }),
      };
    },
    isDurable: (_, servers) =>
      [...DURABILITY_SETTINGS, 'full_page_writes'].every((name) => servers[name] !== 'off'),
    documentedGuarantee(config, deployment) {
      const weaknesses = durabilityWeaknesses(
        deployment.servers,
        findCommitDelayNs(deployment.servers),
      );
      return deployment.nodes === 1
        ? { ...PG_COMPATIBLE_SYSTEM_BASE.documentedGuarantee(config, deployment), weaknesses }
        : { ...guaranteeWithStandbys(config), weaknesses: [STANDBY_ORDER_WEAKNESS, ...weaknesses] };
    },
    async prepareSession(query, { isolation }, { isLaunched }) {
      const isPrimary = !(await isStandby(query));
      return preparePostgresSession(query, isolation, { isLaunched, isPrimary });
    },
    replication: POSTGRES_REPLICATION,
    markWrites: markWalPosition,
    readSettings: readDurabilitySettings,
    footprint: { findVolatileData: findUnloggedTable },
    answersAlone: ({ replication }, options) =>
      replication === 'async' ||
      !/^(?:on|remote_\w+)$/i.test(findOption(options, 'synchronous_commit')?.value ?? 'on'),
    isStandby,
    onlyFollowersDial: true,
    dataFiles: listDataFiles('postgres/data'),
    launch: localLaunchSpec,
    launchInContainer: containerLaunchSpec,
    fatalPatterns: FATAL_LOG_PATTERNS,
  });
}

/** Creates the YugabyteDB target, which uses the YSQL interface. */
export function makeYugabyteTarget(): Target {
  return makeSqlTarget({
    ...PG_COMPATIBLE_SYSTEM_BASE,
    name: 'yugabytedb',
    portDefault: 5433,
    analyzeTable: `ANALYZE ${KV_TABLE_NAME}`,
    prepareSession: async (query, { isolation }, client) => ({
      ...(await prepareCompatibleSession(query, isolation, client)),
      isRolledBack: async (error) => !isYugabyteOutcomeUnknown(error),
    }),
    async readSettings(query, { isolation }) {
      await requireIsolationLevel(query, isolation, YUGABYTE_ISOLATION_QUERIES);
      return {};
    },
  });
}

/** Repeatable read is snapshot isolation (PostgreSQL's manual, §13.2.2), also in CockroachDB and YugabyteDB. */
function toIsolationLevel(level: SqlIsolationLevel): IsolationLevel {
  return level === 'repeatable-read' ? 'snapshot-isolation' : level;
}

function guaranteeWithStandbys(config: SqlSettings): DocumentedGuarantee {
  return {
    isolation: toIsolationLevel(isolationOnStandby(config.isolation)),
    weaker: {
      allows: ['stale-read'],
      note:
        config['replication'] === 'apply'
          ? 'a standby may expose a write before the primary and other standbys do'
          : 'a standby serves reads from the WAL that it has replayed so far',
    },
  };
}

/** Matches the WAL, and the tables and indexes outside the catalog, whose files have five digits. */
export function listDataFiles(directory: string): readonly string[] {
  return [`${directory}/pg_wal/0*`, `${directory}/base/?????/[1-9][0-9][0-9][0-9][0-9]`];
}

const DURABILITY_SETTINGS = ['fsync', 'synchronous_commit'];
const WRITER_DELAY = 'wal_writer_delay';

/** Reads the settings that decide whether a commit survives a crash. */
export async function readDurabilitySettings(query: QueryFunction): Promise<ServerSettings> {
  const settings: Record<string, string> = {};
  for (const name of DURABILITY_SETTINGS)
    settings[name] = (await query(`SHOW ${name}`)).value ?? '';
  if (settings['synchronous_commit'] === 'off')
    settings[WRITER_DELAY] = (await query(`SHOW ${WRITER_DELAY}`)).value ?? '';
  return settings;
}

/** A commit is flushed within three times `wal_writer_delay` (PostgreSQL's manual, "Asynchronous Commit"). */
function findCommitDelayNs(servers: ServerSettings): number {
  const delays = (servers[WRITER_DELAY] ?? '200ms').split(',');
  return (
    3 * Math.max(...delays.map((text) => parseDuration(text.replace(/\d$/, '$&ms')) ?? Infinity))
  );
}

/** Returns the weaknesses listed in PostgreSQL's manual under "Non-Durable Settings". */
export function durabilityWeaknesses(
  servers: ServerSettings,
  commitDelayNs?: number,
): readonly Weakness[] {
  return DURABILITY_SETTINGS.filter((name) => anyServerHasSetting(servers, name, 'off')).map(
    (name) => ({
      allows: LOST_COMMIT_ANOMALIES,
      note: `with ${name}=off a crash loses the latest commits`,
      // Without fsync a commit still reaches the page cache.
      faults: [name === 'fsync' ? 'may-lose-unsynced-data' : 'may-crash-node'],
      ...(name === 'synchronous_commit' && limitLossTo(commitDelayNs)),
    }),
  );
}

export async function isStandby(query: QueryFunction): Promise<boolean> {
  return (await query('SELECT pg_is_in_recovery()::text')).value === 'true';
}
