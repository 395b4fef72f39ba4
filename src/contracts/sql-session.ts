/** Sessions in which a benchmark runs the user's own SQL. They create nothing, and never retry. */

/** The three ways to send a statement in PostgreSQL's protocol. MySQL's protocol has only `simple`. */
export type QueryMode = 'simple' | 'extended' | 'prepared';

export interface SqlStatement {
  /** In the mode `simple`, several statements may be separated by semicolons. */
  readonly text: string;
  readonly mode: QueryMode;
  /** The values of `$1`, `$2` and so on. The mode `simple` has none. */
  readonly parameters?: readonly (string | null)[] | undefined;
  /** Without it, the session skips the rows, and returns no result. */
  readonly wantsResults?: boolean | undefined;
}

export interface StatementResult {
  /** Empty for a statement that cannot return rows. */
  readonly columns: readonly string[];
  /** The values in the server's text form. */
  readonly rows: readonly (readonly (string | null)[])[];
  /** The number of rows that a modifying statement matched. */
  readonly matched: number;
}

/** A connection after its login. */
export interface StatementSender {
  /** Resolves to one result for each statement of the text, or rejects with the first error. */
  send(statement: SqlStatement): Promise<readonly StatementResult[]>;
  /** As of the last response. MySQL's errors have no status, so the value is true after one. */
  readonly isInTransaction: boolean;
}

export interface SqlFailure {
  /** The SQLSTATE, or MySQL's error number. Undefined unless the server has reported the error. */
  readonly code: string | undefined;
  /** The message, after the code if there is one. */
  readonly error: string;
}

/** One connection to one server. It logs in on demand, and again after it was lost. */
export interface SqlSession extends AsyncDisposable {
  /**
   * Runs `work`, such as one pass through a script, within `deadlineNs` from now. If `work` rejects, an
   * open transaction is rolled back. After a timeout, the statement is cancelled, and `work` can send nothing.
   *
   * @returns undefined for success; never rejects
   */
  run(
    deadlineNs: number,
    work: (sender: StatementSender) => Promise<void>,
  ): Promise<SqlFailure | undefined>;
}

export interface SqlAccess {
  readonly protocol: 'postgres' | 'mysql';
  /**
   * @param explicitSettings - the settings that the user passed, such as `postgres.isolation`. In every
   *   other respect, the session has the server's defaults
   */
  openSession(url: string, explicitSettings: Readonly<Record<string, string>>): SqlSession;
}
