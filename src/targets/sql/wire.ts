import type { Socket } from 'node:net';

/** The one table that Gong creates and uses: a text `v` for each key `k`. */
export const TABLE = 'gong_kv';

export type SqlLevel = 'read-uncommitted' | 'read-committed' | 'repeatable-read' | 'serializable';

/** A level as SQL spells it. */
export function spelled(level: SqlLevel): string {
  return level.replace('-', ' ').toUpperCase();
}

export interface Login {
  readonly user: string;
  readonly database: string;
  readonly password: string;
  readonly hasTls: boolean;
}

export interface QueryResult {
  /** The first column of the first row; undefined without a row. */
  readonly value: string | undefined;
  /** How many rows a change matched. */
  readonly matched: number;
}

/** Sends one statement, once. Rejects with the driver's error. */
export type Query = (sql: string, parameters?: readonly string[]) => Promise<QueryResult>;

/** Logs in over a socket that is not connected yet. The caller owns the socket, and closes it. */
export type LogIn = (
  socket: Socket,
  to: Login & { readonly host: string; readonly port: number },
) => Promise<{ readonly query: Query; readonly logOut: () => void }>;

/**
 * The meaning of an error that the server sent. After all but `other` the statement had no effect, unless the
 * session's `RollbackCheck` doubts it.
 */
export type ErrorKind = 'aborted' | 'duplicate' | 'no-table' | 'denied' | 'other';

/** A wire protocol with its driver and its dialect of SQL. Statements have `?` for parameters. */
export interface Wire {
  /** The environment variable that holds the password. */
  readonly passwordVariable: string;
  readonly createTable: string;
  /** Inserts a key and a text, or replaces the text. */
  readonly upsert: string;
  /** Inserts a key and a text, or appends the text. */
  readonly append: string;
  loadDriver(): Promise<LogIn>;
  /** Undefined for an error that is no answer of the server. */
  errorOf(error: unknown): { readonly code: string; readonly kind: ErrorKind } | undefined;
}
