/**
 * Requests the isolation level in PostgreSQL's protocol.
 *
 * SAFETY: behind a pooler, a session setting would stay on one connection of the pool. Other clients would
 * get that setting, and Gong's next transaction might not. So each transaction names its level, unless Gong
 * has launched the server and connects to it directly.
 */
import type { SessionRules } from '../sql/client.ts';
import { levelToSql, type QueryFunction, type SqlIsolationLevel } from '../sql/wire.ts';
import { PG_DRIVER_AND_DIALECT } from './wire.ts';

/** Unlike `pg_is_in_recovery`, this function is not volatile, so a proxy routes it like a read. */
const READ_ONLY_SQL = "SELECT current_setting('transaction_read_only')";

export function formatBegin(level: SqlIsolationLevel): string {
  return `BEGIN ISOLATION LEVEL ${levelToSql(level)}`;
}

/** A hot standby refuses serializable transactions (PostgreSQL's manual, "Hot Standby", "Caveats"). */
export function isolationOnStandby(level: SqlIsolationLevel): SqlIsolationLevel {
  return level === 'serializable' ? 'repeatable-read' : level;
}

/** @param level - the level on a primary */
export async function preparePostgresSession(
  session: QueryFunction,
  level: SqlIsolationLevel,
  { isLaunched, isPrimary }: { readonly isLaunched: boolean; readonly isPrimary: boolean },
): Promise<Partial<SessionRules>> {
  if (isLaunched) return setSessionLevel(session, isPrimary ? level : isolationOnStandby(level));
  if (!isPrimary) return createStandbyRules(level);
  // A proxy such as Pgpool-II sends only plain reads to a standby, where a single read is the same at
  // every level. With a level, these reads would go to the primary, and hide the standby's lag.
  const splitsReads = (await session(READ_ONLY_SQL)).value === 'on';
  const [begin, mode] = [formatBegin(level), levelToSql(level)];
  return {
    begin: (query) => query(begin),
    readsReplica: async () => splitsReads,
    autocommit: (query, isMutation) => (splitsReads && !isMutation ? query : inMode(query, mode)),
  };
}

/**
 * SAFETY: a session survives the promotion of its standby. A transaction at the standby's level is therefore
 * read-only, and it starts again at the primary's level if it finds the server promoted.
 */
function createStandbyRules(level: SqlIsolationLevel): Partial<SessionRules> {
  const standbyMode = `${levelToSql(isolationOnStandby(level))} READ ONLY`;
  let isPromoted = false;
  const checkPromotion = async (query: QueryFunction, prefix = ''): Promise<boolean> =>
    (isPromoted ||= (await query(`${prefix}SELECT pg_is_in_recovery()::text`)).value === 'false');
  return {
    async begin(query) {
      if (!isPromoted) {
        if (!(await checkPromotion(query, `BEGIN ISOLATION LEVEL ${standbyMode}; `))) return;
        await query('ROLLBACK');
      }
      await query(formatBegin(level));
    },
    readsReplica: async (query) => !(await checkPromotion(query)),
    autocommit: (query, isMutation) => async (sql, parameters) => {
      if (isMutation) await checkPromotion(query);
      return inMode(query, isPromoted ? levelToSql(level) : standbyMode)(sql, parameters);
    },
  };
}

/** PostgreSQL runs the statements of one query as one transaction, which also ends after an error. */
function inMode(query: QueryFunction, mode: string): QueryFunction {
  return (sql, parameters) =>
    query(`SET TRANSACTION ISOLATION LEVEL ${mode}; ${inlineParameters(sql, parameters)}`);
}

/** Other systems may accept a level only in an explicit transaction, which an error leaves open. */
export async function prepareCompatibleSession(
  session: QueryFunction,
  level: SqlIsolationLevel,
  { isLaunched }: { readonly isLaunched: boolean },
): Promise<Partial<SessionRules>> {
  if (isLaunched) return setSessionLevel(session, level);
  const begin = formatBegin(level);
  return {
    begin: (query) => query(begin),
    autocommit: (query) => async (sql, parameters) => {
      try {
        return await query(`${begin}; ${inlineParameters(sql, parameters)}; COMMIT`);
      } catch (error) {
        // The connection closes after any other error.
        if ((PG_DRIVER_AND_DIALECT.classifyError(error)?.kind ?? 'other') !== 'other')
          await query('ROLLBACK').catch(() => {});
        throw error;
      }
    },
  };
}

async function setSessionLevel(
  query: QueryFunction,
  level: SqlIsolationLevel,
): Promise<Partial<SessionRules>> {
  await query(`SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL ${levelToSql(level)}`);
  return {};
}

/** A query of several statements takes no parameters. An escape string is independent of the server's settings. */
function inlineParameters(sql: string, parameters: readonly string[] = []): string {
  let next = 0;
  return sql.replaceAll('?', () => {
    const text = parameters[next++] ?? '';
    // A batch has thousands of parameters, and a replacement is costly even if it finds nothing.
    const isPlain = !text.includes("'") && !text.includes('\\');
    return `E'${isPlain ? text : text.replaceAll(/['\\]/g, '$&$&')}'`;
  });
}
