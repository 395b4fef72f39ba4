import type { Client } from 'pg';
import type { StatementResult } from '../../contracts/sql-session.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { makePostgresEnvironment } from '../client-environment.ts';
import {
  type ErrorKind,
  type LoginCredentials,
  type LoginFunction,
  KV_TABLE_NAME,
  levelToSql,
  type QueryResult,
  type SessionSetup,
  type SqlDriverAndDialect,
  type SqlIsolationLevel,
} from '../sql/wire.ts';
import { requestCancellation } from './cancel.ts';
import { logIn, LoginRefusal } from './login.ts';
import { PostgresQueryStream } from './query-stream.ts';
import { runPostgresScript } from './script.ts';
import { POSTGRES_TLS_FIXES, readPostgresUrl } from './url.ts';

/**
 * SQLSTATEs that prove that a statement had no effect (PostgreSQL's manual, appendix A).
 *
 * After any other error, a commit may have happened. Examples are 40003 (CockroachDB's "result is
 * ambiguous"), XX000 (YugabyteDB's timeouts between nodes), class 08 (connections), and 57P01 and
 * 57014 (shutdown or cancellation, possibly while a finished commit waits for a standby).
 * YugabyteDB's 40001 can be ambiguous too: see `isYugabyteOutcomeUnknown`.
 */
const DEFINITE_ERRORS_BY_SQLSTATE: ReadonlyMap<string, ErrorKind> = new Map([
  ['40001', 'aborted'], // Serialization failure: the server rolled back.
  ['40P01', 'aborted'], // Deadlock: the server rolled back.
  ['55P03', 'aborted'], // The statement did not get its lock.
  ['25006', 'aborted'], // A standby refuses a write before it runs it.
  ['23505', 'duplicate'],
  ['42P01', 'no-table'],
  ['28000', 'denied'], // No such user, or not from this host.
  ['28P01', 'denied'], // Wrong password.
  ['3D000', 'denied'], // No such database.
  ['42501', 'denied'], // The user lacks a privilege.
]);

const ON_CONFLICT_SQL = 'ON CONFLICT (k) DO UPDATE SET v =';

let driver: Promise<LoginFunction> | undefined;

/** The PostgreSQL wire protocol, which CockroachDB and YugabyteDB also use. */
export const PG_DRIVER_AND_DIALECT: SqlDriverAndDialect = {
  scheme: 'postgres',
  passwordVariable: 'PGPASSWORD',
  clientEnvironment: makePostgresEnvironment,
  urlSchemes: ['postgres', 'postgresql', 'cockroachdb'],
  tlsParameter: 'sslmode=require',
  tlsFixes: POSTGRES_TLS_FIXES,
  readUrl: readPostgresUrl,
  createTable: `CREATE TABLE IF NOT EXISTS ${KV_TABLE_NAME} (k TEXT PRIMARY KEY, v TEXT NOT NULL)`,
  replaceClause: `${ON_CONFLICT_SQL} excluded.v`,
  appendClause: `${ON_CONFLICT_SQL} ${KV_TABLE_NAME}.v || excluded.v`,
  deleteMatching(query, pattern, limit) {
    const matching = `FROM ${KV_TABLE_NAME} WHERE k LIKE ?`;
    return query(`DELETE ${matching} AND k IN (SELECT k ${matching} LIMIT ${limit})`, [
      pattern,
      pattern,
    ]);
  },
  withDefaultIsolation,
  loadDriver: () => (driver ??= import('pg').then((pg) => createLoginFunction(pg.Client))),
  runScript: runPostgresScript,
  classifyError(error) {
    if (error instanceof LoginRefusal) return { code: '28P01', kind: 'denied' };
    // Socket errors also have a code, but no severity.
    if (!(error instanceof Error && 'severity' in error && 'code' in error)) return undefined;
    const code = String(error.code);
    const kind = DEFINITE_ERRORS_BY_SQLSTATE.get(code) ?? 'other';
    // FATAL can end the session at any point, so it does not prove a rollback.
    return { code, kind: kind === 'aborted' && error.severity === 'FATAL' ? 'other' : kind };
  },
};

/**
 * YugabyteDB sends 40001 "expired or aborted" for every transaction that its coordinator no longer knows
 * (`HandleTransactionNotFound` in transaction_coordinator.cc). That includes a committed transaction
 * whose commit request a node has repeated. A participant calls such a transaction "unknown".
 */
export function isYugabyteOutcomeUnknown(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const detail = 'detail' in error ? String(error.detail) : '';
  return /expired|unknown transaction/i.test(`${error.message} ${detail}`);
}

/**
 * SAFETY: behind a pooler, `SET SESSION` would change the level of other clients. A pooler refuses or
 * ignores an option of the login.
 */
function withDefaultIsolation(login: LoginCredentials, level: SqlIsolationLevel): SessionSetup {
  const name = levelToSql(level).toLowerCase();
  const option = `-c default_transaction_isolation=${name.replace(' ', String.raw`\ `)}`;
  const postgres = { channelBinding: 'disable', isDirect: false, ...login.postgres } as const;
  const options = `${login.postgres?.options ?? ''} ${option}`.trim();
  return {
    login: { ...login, postgres: { ...postgres, options } },
    async prepare(query) {
      const { value } = await query('SHOW default_transaction_isolation');
      if (value?.toLowerCase() !== name)
        throw new Error(`the server or its pooler ignores --isolation, and uses ${value}`);
    },
  };
}

const NO_RESULT: StatementResult = { columns: [], rows: [], matched: 0 };

function createLoginFunction(Driver: typeof Client): LoginFunction {
  return async (socket, login, reopen) => {
    const client = await logIn(Driver, socket, login, reopen);
    const sender = new PostgresQueryStream(client.connection.stream);
    const numbered = new Map<string, string>();
    return {
      sender,
      query(sql, parameters = []) {
        const isSimple = parameters.length === 0;
        const text = isSimple ? sql : getOrCreate(numbered, sql, () => numberParameters(sql));
        const mode = isSimple ? 'simple' : 'extended';
        return sender.send({ text, mode, parameters, wantsResults: true }).then(toQueryResult);
      },
      logOut: () => void client.end().catch(() => {}),
      cancel: (_, deadlineNs) => requestCancellation(client, login, deadlineNs),
    };
  };
}

function numberParameters(sql: string): string {
  let count = 0;
  return sql.replaceAll('?', () => `$${++count}`);
}

/** Of several statements, the first one only sets the isolation level of the second. */
function toQueryResult(results: readonly StatementResult[]): QueryResult {
  const { columns, rows, matched } = results[1] ?? results[0] ?? NO_RESULT;
  return { value: rows[0]?.[0] ?? undefined, columns, rows, matched };
}
