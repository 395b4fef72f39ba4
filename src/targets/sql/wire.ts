import type { Socket } from 'node:net';
import type { ClientEnvironment } from '../../contracts/servers.ts';
import type { SqlAccess, StatementResult, StatementSender } from '../../contracts/sql-session.ts';
import type { SqlLogin } from '../client-environment.ts';
import type { TlsFixes, TlsSetup } from '../endpoints/tls.ts';
import type { EndpointUrl } from '../endpoints/url.ts';

/** The one table that Gong creates and uses: a text `v` for each key `k`. */
export const KV_TABLE_NAME = 'gong_kv';

export type SqlIsolationLevel =
  | 'read-uncommitted'
  | 'read-committed'
  | 'repeatable-read'
  | 'serializable';

/** Returns a level's SQL name, such as `READ COMMITTED`. */
export function levelToSql(level: SqlIsolationLevel): string {
  return level.replace('-', ' ').toUpperCase();
}

export interface LoginCredentials {
  readonly user: string;
  readonly database: string;
  readonly password: string;
  readonly tls?: TlsSetup | undefined;
  /** Set if TLS is optional: the kind of connection that follows if the server refuses the other. */
  readonly fallback?: 'to-plain' | 'to-tls' | undefined;
  /** libpq's `options`, `channel_binding` and `sslnegotiation`. */
  readonly postgres?: {
    readonly options: string | undefined;
    readonly channelBinding: 'disable' | 'prefer' | 'require';
    readonly isDirect: boolean;
  };
  /** If true, the session runs the user's SQL, and a query may have any number of statements. */
  readonly allowsScripts?: boolean;
}

/** The target's settings, which apply where a URL says nothing. */
export interface LoginDefaults {
  readonly user: string | undefined;
  readonly database: string | undefined;
  readonly requiresTls: boolean;
}

export interface UrlLogin {
  readonly host: string;
  readonly port: number | undefined;
  readonly login: LoginCredentials;
  readonly warnings: readonly string[];
}

export interface QueryResult extends StatementResult {
  /** The first column of the first row; undefined without a row. */
  readonly value: string | undefined;
}

/** A connection after its login. */
export interface LoggedInSession {
  readonly query: QueryFunction;
  readonly sender: StatementSender;
  readonly logOut: () => void;
  /**
   * Asks the server to stop the session's statement, which a closed connection leaves running.
   *
   * @param inOtherSession - runs `work` on a new connection with the same login
   */
  readonly cancel: (
    inOtherSession: (work: (query: QueryFunction) => Promise<void>) => Promise<void>,
    deadlineNs: number,
  ) => Promise<void>;
}

/** Sends one statement without retrying. Rejects with the driver's error. */
export type QueryFunction = (sql: string, parameters?: readonly string[]) => Promise<QueryResult>;

/** Returns whether the server of a session has applied certain writes of its primary. */
export type CatchUpCheck = (replica: QueryFunction) => Promise<boolean>;

export interface SessionSetup {
  readonly login: LoginCredentials;
  /** Sets up each new session. */
  readonly prepare?: (query: QueryFunction) => Promise<void>;
}

/**
 * Logs in over a socket that is not connected yet. The caller owns the socket, and closes it.
 *
 * @param reopen - replaces the socket for a second attempt
 */
export type LoginFunction = (
  socket: Socket,
  to: LoginCredentials & { readonly host: string; readonly port: number },
  reopen: () => Socket,
) => Promise<LoggedInSession>;

/**
 * The category of a server error. All except `other` prove that the statement had no effect, unless
 * the session's `ProvenRollbackPredicate` disagrees.
 */
export type ErrorKind = 'aborted' | 'duplicate' | 'no-table' | 'denied' | 'other';

/** A wire protocol with its driver and its dialect of SQL. Statements have `?` for parameters. */
export interface SqlDriverAndDialect {
  /** The scheme of the URLs that client libraries accept. */
  readonly scheme: SqlAccess['protocol'];
  /** The environment variable that holds the password. */
  readonly passwordVariable: string;
  readonly clientEnvironment: (login: SqlLogin) => ClientEnvironment;
  /** The schemes of the URLs that `readUrl` understands. */
  readonly urlSchemes: readonly string[];
  /** The parameter of a URL that requires TLS, with its value. */
  readonly tlsParameter: string;
  readonly tlsFixes: TlsFixes;
  /** Reads the URL in a variable as the store's own client does. @throws UserError (`usage`) */
  readUrl(url: string, parsed: EndpointUrl, defaults: LoginDefaults): UrlLogin;
  readonly createTable: string;
  /** The clause of an INSERT that replaces the value of an existing key. */
  readonly replaceClause: string;
  /** The clause of an INSERT that appends to the value of an existing key. */
  readonly appendClause: string;
  /** Deletes up to `limit` rows whose keys match a pattern of LIKE, in one statement. */
  deleteMatching(query: QueryFunction, pattern: string, limit: number): Promise<QueryResult>;
  /** Returns how a session gets the level as its default, without an effect on any other session. */
  withDefaultIsolation(login: LoginCredentials, level: SqlIsolationLevel): SessionSetup;
  loadDriver(): Promise<LoginFunction>;
  /** Runs a user's script in a session with `allowsScripts`, up to its first error. */
  runScript(query: QueryFunction, script: string): Promise<unknown>;
  /** Classifies a server error. Returns undefined for other errors, such as socket errors. */
  classifyError(error: unknown): { readonly code: string; readonly kind: ErrorKind } | undefined;
}
