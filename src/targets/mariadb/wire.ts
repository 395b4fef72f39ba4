import type { Duplex } from 'node:stream';
import type { createConnection, SslOptions } from 'mysql2';
import type { StatementResult } from '../../contracts/sql-session.ts';
import { makeMysqlEnvironment } from '../client-environment.ts';
import {
  type ErrorKind,
  type LoginFunction,
  KV_TABLE_NAME,
  levelToSql,
  type QueryFunction,
  type QueryResult,
  type SqlDriverAndDialect,
} from '../sql/wire.ts';
import { offersTls } from './greeting.ts';
import { MysqlQueryStream } from './query-stream.ts';
import { MYSQL_TLS_FIXES, readMysqlUrl } from './url.ts';

/**
 * Error numbers that prove that a statement had no effect (MariaDB and TiDB error references).
 *
 * After any other error, a commit may have happened. Examples are 1180 (error during COMMIT), 1047
 * and 1205 (Galera lost quorum or timed out), 1053 and 1927 (shutdown), and TiDB's 1105 ("execution
 * result undetermined") and 9001 to 9005 (PD or TiKV did not respond).
 */
const DEFINITE_ERROR_KIND_BY_ERRNO: ReadonlyMap<number, ErrorKind> = new Map([
  [1213, 'aborted'], // Deadlock: the server rolled back. For Galera, see `session.ts`.
  [1020, 'aborted'], // The row changed after the snapshot: the server rolled back.
  [1290, 'aborted'], // A read-only server refuses the write.
  [8002, 'aborted'], // TiDB: a conflict at commit, rolled back.
  [8005, 'aborted'], // TiDB: a write conflict, found before the commit.
  [8022, 'aborted'], // TiDB: the commit failed, and was rolled back.
  [9007, 'aborted'], // TiDB: a write conflict in TiKV, found before the commit.
  [1062, 'duplicate'],
  [1146, 'no-table'],
  [1044, 'denied'], // No access to the database.
  [1045, 'denied'], // Wrong user or password.
  [1049, 'denied'], // No such database.
  [1142, 'denied'], // The user lacks a privilege.
  [1698, 'denied'], // The user cannot log in by password.
]);

const ON_CONFLICT_SQL = 'ON DUPLICATE KEY UPDATE v =';

let driver: Promise<LoginFunction> | undefined;

/** The MySQL wire protocol, which MariaDB and TiDB use. */
export const MYSQL_DRIVER_AND_DIALECT: SqlDriverAndDialect = {
  scheme: 'mysql',
  passwordVariable: 'MYSQL_PWD',
  clientEnvironment: makeMysqlEnvironment,
  urlSchemes: ['mysql', 'mariadb', 'mysql2'],
  tlsParameter: 'ssl-mode=REQUIRED',
  tlsFixes: MYSQL_TLS_FIXES,
  readUrl: readMysqlUrl,
  // The columns are binary, because text comparisons would ignore case.
  createTable: `CREATE TABLE IF NOT EXISTS ${KV_TABLE_NAME} (k VARBINARY(255) PRIMARY KEY, v LONGBLOB NOT NULL) ENGINE=InnoDB`,
  replaceClause: `${ON_CONFLICT_SQL} VALUES(v)`,
  appendClause: `${ON_CONFLICT_SQL} CONCAT(v, VALUES(v))`,
  // With a subquery, MariaDB would read all matching rows for each statement.
  deleteMatching: (query, pattern, limit) =>
    query(`DELETE FROM ${KV_TABLE_NAME} WHERE k LIKE ? ORDER BY k LIMIT ${limit}`, [pattern]),
  withDefaultIsolation: (login, level) => ({
    login,
    prepare: async (query) =>
      void (await query(`SET SESSION TRANSACTION ISOLATION LEVEL ${levelToSql(level)}`)),
  }),
  loadDriver: () =>
    (driver ??= import('mysql2').then((mysql) => createLoginFunction(mysql.createConnection))),
  runScript: (query, script) => query(script),
  classifyError(error) {
    const number = error instanceof Error && 'errno' in error ? Number(error.errno) : 0;
    // Socket errors have negative numbers.
    return number > 0
      ? { code: String(number), kind: DEFINITE_ERROR_KIND_BY_ERRNO.get(number) ?? 'other' }
      : undefined;
  },
};

function createLoginFunction(connect: typeof createConnection): LoginFunction {
  return async (socket, { tls, fallback, allowsScripts = false, ...to }) => {
    socket.connect(to.port, to.host);
    // SAFETY: for an IP address mysql2 gives Node no name to verify. Node then takes the socket's `_host`, which it
    // sets for DNS names only, or else "localhost". A check after the login would come after the password.
    Object.assign(socket, { _host: to.host });
    const hasTls = tls !== undefined && (fallback === undefined || (await offersTls(socket)));
    const core = connect({
      ...to,
      ...(hasTls && { ssl: tls as SslOptions }),
      stream: socket,
      // The caller enforces its own deadline.
      connectTimeout: 0,
      // IGNORE_SPACE would change the server's sql_mode for the user's SQL.
      flags: ['-LOCAL_FILES', '-CLIENT_QUERY_ATTRIBUTES', '-IGNORE_SPACE'],
      multipleStatements: allowsScripts,
    });
    // A socket that closes during the TLS handshake causes two errors, so the listener precedes the login.
    core.on('error', () => socket.destroy());
    const connection = core.promise();
    await connection.connect();
    // With TLS, the driver has replaced the socket. Its types omit this member.
    const sender = new MysqlQueryStream(Reflect.get(core, 'stream') as Duplex);
    return {
      sender,
      query(sql, parameters = []) {
        const text = inlineParameters(sql, parameters);
        return sender.send({ text, mode: 'simple', wantsResults: true }).then(toQueryResult);
      },
      logOut: () => void connection.end().catch(() => {}),
      cancel: (inOtherSession) =>
        inOtherSession((query) => killStatement(query, core.threadId, sender.lastText)),
    };
  };
}

/** SAFETY: behind a load balancer, the ID may name a session of another server, so the text must match too. */
async function killStatement(query: QueryFunction, id: number, text: string): Promise<void> {
  const { rows } = await query(
    `SELECT 1 FROM information_schema.PROCESSLIST WHERE ID = ${id} AND LOCATE(CAST(LEFT(INFO, 100) AS BINARY), ?) > 0`,
    [text],
  );
  if (rows.length > 0) await query(`KILL QUERY ${id}`);
}

/** A hexadecimal literal is safe in every sql_mode. */
function inlineParameters(sql: string, parameters: readonly string[]): string {
  let [text, copied] = ['', 0];
  for (const value of parameters) {
    const at = sql.indexOf('?', copied);
    if (at < 0) break;
    text += `${sql.slice(copied, at)}X'${Buffer.from(value).toString('hex')}'`;
    copied = at + 1;
  }
  return text + sql.slice(copied);
}

function toQueryResult([result]: readonly StatementResult[]): QueryResult {
  const { columns = [], rows = [], matched = 0 } = result ?? {};
  const [row] = rows;
  return { value: row && String(row[0]), columns, rows, matched };
}
