import type { Weakness } from '../../../contracts/anomaly.ts';
import type { NodeStatus, Target } from '../../../contracts/target.ts';
import { SECOND } from '../../../lib/duration.ts';
import { REGISTER_MODELS } from '../../sql/operations.ts';
import type { SqlSettings } from '../../sql/settings.ts';
import { LOST_COMMIT_ANOMALIES, type GuaranteeContext, makeSqlTarget } from '../../sql/target.ts';
import type { QueryFunction } from '../../sql/wire.ts';
import {
  PG_COMPATIBLE_SYSTEM_BASE,
  durabilityWeaknesses,
  FATAL_LOG_PATTERNS,
  isStandby,
  listDataFiles,
  readDurabilitySettings,
} from '../index.ts';
import { preparePostgresSession } from '../session.ts';
import { findUnloggedTable } from '../unlogged-tables.ts';
import { listDisabledParameters } from '../options.ts';
import { leaderLeaseSeconds, PATRONI_OPTION_RULES } from './config.ts';
import { patroniLaunchSpec } from './launch.ts';
import { readPatroniSettings, TTL_CHOICES } from './server-settings.ts';
import { PATRONI_VERSION_SETTING } from './starter.ts';
import { warnOfIgnoredOptions } from '../../server-options.ts';
import { markWalPosition, POSTGRES_REPLICATION } from '../replication.ts';

/**
 * Patroni needs a few seconds to record a new standby as synchronous, and cannot promote it before. So a standby
 * has no term at first, and the next fault waits for it.
 */
const STANDBY_TIMELINE_SQL = `
SELECT coalesce(received_tli::text, 'hidden') FROM pg_stat_wal_receiver, pg_stat_get_activity(pid)
WHERE status IS NULL OR (status = 'streaming' AND backend_start < now() - interval '5 seconds')`;

/** In this read mode a standby serves the reads that it receives, as it does for `psql`. */
const ANY_NODE_READ_MODE = 'any';

/** Both failover weaknesses are from Patroni's manual, "Replication modes". */
const ASYNC_FAILOVER_WEAKNESS: Weakness = {
  allows: LOST_COMMIT_ANOMALIES,
  needs: 'leader-change',
  note: 'a failover loses the writes that the new primary has not received',
};
const SYNC_FAILOVER_WEAKNESS: Weakness = {
  allows: ['dirty-read'],
  needs: 'leader-change',
  note: 'a commit whose wait for the standby is cancelled becomes visible, and a failover may undo it',
};

/** An UPDATE that matches no row commits nothing, so it does not wait for the standby. */
const STALE_CAS_WEAKNESS: Weakness = {
  allows: ['lost-update'],
  needs: 'leader-change',
  note: 'a deposed primary may reject a compare-and-set because of a stale value',
  faults: ['may-pause-node'],
};

function failoverWeaknesses(
  { replication }: SqlSettings,
  { model }: GuaranteeContext,
): readonly Weakness[] {
  if (replication === 'async') return [ASYNC_FAILOVER_WEAKNESS];
  return model === 'cas-register'
    ? [SYNC_FAILOVER_WEAKNESS, STALE_CAS_WEAKNESS]
    : [SYNC_FAILOVER_WEAKNESS];
}

/** Creates the Patroni target. Each node runs PostgreSQL, Patroni and an etcd member. */
export function makePatroniTarget(): Target {
  const target = makeSqlTarget({
    ...PG_COMPATIBLE_SYSTEM_BASE,
    name: 'patroni',
    portDefault: 5432,
    otherPorts: [8008],
    readModes: ['primary', ANY_NODE_READ_MODE],
    unconfiguredReadMode: ANY_NODE_READ_MODE,
    choices: { replication: ['async', 'sync'], ttl: TTL_CHOICES },
    launchChoices: ['replication', 'ttl'],
    optionRules: PATRONI_OPTION_RULES,
    deriveSettings: (options) => listDisabledParameters(options, 'postgresql.parameters.'),
    documentedGuarantee: (config, deployment) => ({
      ...PG_COMPATIBLE_SYSTEM_BASE.documentedGuarantee(config, deployment),
      weaker:
        deployment.readMode === ANY_NODE_READ_MODE
          ? {
              allows: ['stale-read'],
              note: 'a standby serves reads from the WAL that it has replayed so far',
            }
          : {
              allows: ['stale-read'],
              needs: 'leader-change',
              note: 'a deposed primary serves reads until Patroni stops it',
            },
      weaknesses: [
        ...failoverWeaknesses(config, deployment),
        ...durabilityWeaknesses(deployment.servers),
      ],
    }),
    async prepareSession(query, { isolation }, { isLaunched, readMode }) {
      // One check is enough for a session: a primary must restart to become a standby.
      const isPrimary = !(await isStandby(query));
      if (!isPrimary && readMode !== ANY_NODE_READ_MODE) throw new Error('not the primary');
      return preparePostgresSession(query, isolation, { isLaunched, isPrimary });
    },
    async readVersion(query) {
      const { value } = await query(`SELECT current_setting('${PATRONI_VERSION_SETTING}', true)`);
      return `${value ?? 'of unknown version'} with PostgreSQL ${await PG_COMPATIBLE_SYSTEM_BASE.readVersion(query)}`;
    },
    readSettings: async (query) => ({
      ...(await readDurabilitySettings(query)),
      ...(await readPatroniSettings(query)),
    }),
    replication: POSTGRES_REPLICATION,
    markWrites: markWalPosition,
    // A promoted standby has no rows of unlogged tables.
    footprint: { findVolatileData: findUnloggedTable, losesDataInFailover: true },
    // Even a synchronous commit waits for only one standby, not for a majority.
    answersAlone: () => true,
    // A new etcd leader renews all leases, so the primary's lease may last twice its TTL.
    failover: {
      readNodeStatus: readPatroniStatus,
      electionTimeoutNs: (config) => 2 * leaderLeaseSeconds(config) * SECOND,
    },
    settingWarnings: (config, { options }) => [
      ...warnOfIgnoredOptions('Patroni', options),
      'failover and recovery are slow: for faults that target the leader, pass ' +
        `--nemesis-interval ${3 * leaderLeaseSeconds(config)}s`,
    ],
    dataFiles: listDataFiles('patroni/data'),
    launch: patroniLaunchSpec,
    // Patroni restarts a crashed server, so only the log shows the crash.
    fatalPatterns: [...FATAL_LOG_PATTERNS, /was terminated by signal (4|6|7|8|11):/],
  });
  return adaptSqlTarget(target);
}

function adaptSqlTarget(target: Target): Target {
  return {
    ...target,
    ...(target.asServer && { asServer: { ...target.asServer, hasMovingPrimary: true } }),
    needsLinkProxies: true,
    needsLeader: (f, readMode) => f !== 'read' || readMode !== ANY_NODE_READ_MODE,
    promises(context) {
      const promise = target.promises(context);
      if (context.readMode !== ANY_NODE_READ_MODE) return promise;
      // A standby has no serializable transactions, but a read of a register is the same at every level.
      return { ...promise, models: promise.models?.filter((one) => REGISTER_MODELS.includes(one)) };
    },
    withSettings: (...run) => adaptSqlTarget(target.withSettings?.(...run) ?? target),
  };
}

/** The term is PostgreSQL's timeline, which grows with each promotion. */
export async function readPatroniStatus(query: QueryFunction): Promise<NodeStatus> {
  if (await isStandby(query)) {
    const { value } = await query(STANDBY_TIMELINE_SQL);
    if (value === 'hidden') throw new Error('the user needs the role pg_read_all_stats');
    return { role: 'follower', ...(value !== undefined && { term: Number(value) }) };
  }
  const { value = '' } = await query('SELECT pg_walfile_name(pg_current_wal_lsn())');
  return { role: 'leader', term: Number.parseInt(value.slice(0, 8), 16) };
}
