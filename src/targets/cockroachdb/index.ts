import type { Target } from '../../contracts/target.ts';
import { makeCockroachEnvironment } from '../client-environment.ts';
import { PG_COMPATIBLE_SYSTEM_BASE } from '../postgres/index.ts';
import { COCKROACH_ISOLATION_QUERIES, requireIsolationLevel } from '../postgres/isolation.ts';
import { REGISTER_MODELS } from '../sql/operations.ts';
import { makeSqlTarget } from '../sql/target.ts';
import { KV_TABLE_NAME } from '../sql/wire.ts';
import { COCKROACH_OPTION_RULES, cockroachLaunchSpec } from './launch.ts';
import { findTableInMemory } from './memory-store.ts';
import { manageOwnCluster } from './own-cluster.ts';
import { hasDefaultReplicas, HISTORICAL_READ_AGE_SECONDS } from './setup.ts';

const HISTORICAL_READ_MODE = 'historical';

const HISTORICAL_READ_GUARANTEE = {
  weaker: { allows: ['stale-read'], note: 'a read returns the value of one second ago' },
  // Transactions always read the present, so this mode would have no effect on them.
  models: REGISTER_MODELS,
} as const;

/** CockroachDB documents linearizable keys and serializability, but not strict serializability. */
export function makeCockroachTarget(): Target {
  return makeSqlTarget({
    ...PG_COMPATIBLE_SYSTEM_BASE,
    name: 'cockroachdb',
    portDefault: 26_257,
    otherPorts: [8080, 26_357],
    // Unlike ANALYZE, this statement exists in version 19.2.
    analyzeTable: `CREATE STATISTICS gong FROM ${KV_TABLE_NAME}`,
    readModes: ['default', HISTORICAL_READ_MODE],
    readClauses: { [HISTORICAL_READ_MODE]: `AS OF SYSTEM TIME '-${HISTORICAL_READ_AGE_SECONDS}s'` },
    documentedGuarantee: (config, deployment) => ({
      ...PG_COMPATIBLE_SYSTEM_BASE.documentedGuarantee(config, deployment),
      ...(deployment.readMode === HISTORICAL_READ_MODE && HISTORICAL_READ_GUARANTEE),
    }),
    async readVersion(query) {
      // server_version is the version of PostgreSQL that CockroachDB imitates.
      const { value } = await query('SELECT version()');
      return /^CockroachDB \S+ v?(\d\S*)/.exec(value ?? '')?.[1] ?? value;
    },
    async readSettings(query, { isolation }) {
      await requireIsolationLevel(query, isolation, COCKROACH_ISOLATION_QUERIES);
      return {};
    },
    clientEnvironment: makeCockroachEnvironment,
    isReplicated: hasDefaultReplicas,
    footprint: { findVolatileData: findTableInMemory },
    dataFiles: ['store/*.{sst,log}', 'store/MANIFEST-*'],
    launch: cockroachLaunchSpec,
    optionRules: COCKROACH_OPTION_RULES,
    extendLaunched: manageOwnCluster,
    fatalPatterns: [/^panic: /, /^F\d{6} /],
  });
}
