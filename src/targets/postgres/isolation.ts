import { usageError } from '../../lib/failure-message.ts';
import { type QueryFunction, type SqlIsolationLevel } from '../sql/wire.ts';
import { PG_DRIVER_AND_DIALECT } from './wire.ts';
import { formatBegin } from './session.ts';

/** Describes how to read the effective isolation level of a system that may substitute another. */
export interface EffectiveIsolationQueries {
  /** Gong uses the first query that the server knows. */
  readonly queries: readonly string[];
  /** How an administrator enables a level that is off by default. */
  readonly remedies: Partial<Record<SqlIsolationLevel, string>>;
}

const SHOW_ISOLATION_SQL = 'SHOW transaction_isolation';

/** CockroachDB runs a disabled level as serializable. */
export const COCKROACH_ISOLATION_QUERIES: EffectiveIsolationQueries = {
  queries: [SHOW_ISOLATION_SQL],
  remedies: {
    'read-committed': 'run SET CLUSTER SETTING sql.txn.read_committed_isolation.enabled = true',
    'repeatable-read': 'run SET CLUSTER SETTING sql.txn.repeatable_read_isolation.enabled = true',
  },
};

/** YugabyteDB runs read committed as repeatable read unless it is enabled. */
export const YUGABYTE_ISOLATION_QUERIES: EffectiveIsolationQueries = {
  queries: [
    'SELECT yb_get_effective_transaction_isolation_level()',
    'SHOW yb_effective_transaction_isolation_level',
    // This repeats the requested level, but old versions have nothing better.
    SHOW_ISOLATION_SQL,
  ],
  remedies: {
    'read-committed': 'start each yb-tserver with --yb_enable_read_committed_isolation=true',
  },
};

/** SQLSTATEs for an unknown function and an unknown setting. */
const UNDEFINED_NAME_SQLSTATES: ReadonlySet<string> = new Set(['42883', '42704']);

/** @throws UserError (`usage`, GONG-E570) when the server would run transactions at another level */
export async function requireIsolationLevel(
  query: QueryFunction,
  requested: SqlIsolationLevel,
  { queries, remedies }: EffectiveIsolationQueries,
): Promise<void> {
  const effective = await readEffectiveIsolation(query, requested, queries);
  if (effective === undefined || effective === requested) return;
  const remedy = remedies[requested];
  throw usageError({
    code: 'GONG-E570',
    what: `the server runs ${requested} transactions as ${effective}`,
    why: `the run would not test ${requested}`,
    fix: `${remedy === undefined ? '' : `${remedy}, or `}pass --isolation ${effective}`,
  });
}

/** Returns the level of a new transaction, from the first query that the server knows. */
async function readEffectiveIsolation(
  query: QueryFunction,
  requested: SqlIsolationLevel,
  queries: readonly string[],
): Promise<string | undefined> {
  for (const sql of queries) {
    await query(formatBegin(requested));
    try {
      return (await query(sql)).value?.toLowerCase().replace(' ', '-');
    } catch (error) {
      if (!UNDEFINED_NAME_SQLSTATES.has(PG_DRIVER_AND_DIALECT.classifyError(error)?.code ?? ''))
        throw error;
    } finally {
      await query('ROLLBACK');
    }
  }
  return undefined;
}
