import type { IsolationLevel } from '../../../checker/index.ts';
import type { Target } from '../../contracts/target.ts';
import type { Tunables } from '../sql/settings.ts';
import { type Documented, type SqlSystem, sqlTarget } from '../sql/target.ts';
import { type Query, spelled, type SqlLevel } from '../sql/wire.ts';
import { containerNode, localNode } from './launch.ts';
import { POSTGRES_WIRE } from './wire.ts';

/** What all systems on PostgreSQL's protocol share. */
export const COMMON: Pick<SqlSystem, 'wire' | 'levels'> & {
  readonly documented: (tunables: Tunables) => Documented;
  readonly prepare: (query: Query, tunables: Tunables) => Promise<void>;
} = {
  wire: POSTGRES_WIRE,
  levels: ['read-committed', 'repeatable-read', 'serializable'],
  documented: ({ isolation }: Tunables): Documented => ({ isolation: meaningOf(isolation) }),
  prepare: (query: Query, { isolation }: Tunables) => setLevel(query, isolation),
};

export const FATAL_PATTERNS: readonly RegExp[] = [/\bPANIC: /, /^TRAP: /];

/** PostgreSQL: one primary, which is never replaced. Every further node is a hot standby. */
export function makePostgresTarget(): Target {
  return sqlTarget({
    ...COMMON,
    name: 'postgres',
    portDefault: 5432,
    choices: { replication: ['async', 'sync', 'apply'] },
    documented: (tunables, { nodes }) =>
      nodes === 1 ? COMMON.documented(tunables) : withStandbys(tunables),
    async prepare(query, { isolation }) {
      await setLevel(query, (await isStandby(query)) ? onStandby(isolation) : isolation);
    },
    answersAlone: ({ replication }) => replication === 'async',
    isStandby,
    launch: localNode,
    launchInContainer: containerNode,
    fatalPatterns: FATAL_PATTERNS,
  });
}

/** CockroachDB. It documents linearizable keys and serializable transactions, but not strict ones. */
export function makeCockroachTarget(): Target {
  return sqlTarget({ ...COMMON, name: 'cockroachdb', portDefault: 26_257 });
}

/** YugabyteDB, through YSQL. */
export function makeYugabyteTarget(): Target {
  return sqlTarget({ ...COMMON, name: 'yugabytedb', portDefault: 5433 });
}

/** In all three, repeatable read is snapshot isolation (PostgreSQL's manual, §13.2.2). */
function meaningOf(level: SqlLevel): IsolationLevel {
  return level === 'repeatable-read' ? 'snapshot-isolation' : level;
}

/** A hot standby refuses serializable transactions (PostgreSQL's manual, "Hot Standby", "Caveats"). */
function onStandby(level: SqlLevel): SqlLevel {
  return level === 'serializable' ? 'repeatable-read' : level;
}

function withStandbys(tunables: Tunables): Documented {
  return {
    isolation: meaningOf(onStandby(tunables.isolation)),
    weakness:
      tunables['replication'] === 'apply'
        ? 'a standby shows a write before the primary and other standbys do'
        : 'a standby answers reads from what it has replayed',
  };
}

export async function isStandby(query: Query): Promise<boolean> {
  return (await query('SELECT pg_is_in_recovery()::text')).value === 'true';
}

async function setLevel(query: Query, level: SqlLevel): Promise<void> {
  await query(`SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL ${spelled(level)}`);
}
