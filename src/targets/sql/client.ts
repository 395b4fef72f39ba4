import type { Client, Completion } from '../../contracts/client.ts';
import { errorMessage } from '../../lib/text.ts';
import { Connection, type ConnectionOptions, describeError } from './connection.ts';
import { mayWrite, type SqlStatementsRunner, toSqlOperation } from './operations.ts';
import { Table } from './table.ts';
import type { QueryFunction, SqlDriverAndDialect } from './wire.ts';
import type { SessionGuard } from './topology.ts';

/**
 * Decides whether an abort error at commit really proves a rollback. It is called only for errors
 * that do in most systems, and may use the session. If it rejects, the outcome is unknown.
 */
export type ProvenRollbackPredicate = (error: unknown, query: QueryFunction) => Promise<boolean>;

/** How a client must use one session. The defaults suit a session that has the right isolation level. */
export interface SessionRules {
  /** Starts a transaction. */
  readonly begin: (query: QueryFunction) => Promise<unknown>;
  /** Returns the function that sends a statement as a transaction of its own. */
  readonly autocommit: (query: QueryFunction, isMutation: boolean) => QueryFunction;
  readonly isRolledBack: ProvenRollbackPredicate;
  /** Whether the reads of the session go to a replica, which may not have received the table yet. */
  readonly readsReplica: (query: QueryFunction) => Promise<boolean>;
}

const DEFAULT_SESSION_RULES: SessionRules = {
  begin: (query) => query('BEGIN'),
  autocommit: (query) => query,
  isRolledBack: async () => true,
  readsReplica: async () => false,
};

const REPLICA_REFUSAL: Completion = {
  type: 'fail',
  error: 'not sent: the server is a replica or read-only',
};

const READ_ONLY_PATTERN = /read.only/i;

export interface ClientOptions extends Omit<ConnectionOptions, 'prepare'> {
  /** Sets up each new session. */
  readonly prepare?: (query: QueryFunction) => Promise<Partial<SessionRules>>;
  /** Returns the guard of a new session, if its server may be a replica that accepts writes. */
  readonly guard?: (query: QueryFunction) => Promise<SessionGuard | undefined>;
  /** The SQL that follows the table's name in the read of a register. */
  readonly readClause?: string | undefined;
}

/** Creates a client of one server. A register operation is a single autocommit statement. */
export function connectTo(options: ClientOptions, model: string): Client {
  let rules = DEFAULT_SESSION_RULES;
  let guard: SessionGuard | undefined;
  const connection = new Connection({
    ...options,
    async prepare(query) {
      rules = { ...DEFAULT_SESSION_RULES, ...(await options.prepare?.(query)) };
      guard = await options.guard?.(query);
    },
  });
  const isRolledBack: ProvenRollbackPredicate = (error, query) => rules.isRolledBack(error, query);
  const readsReplica = async (query: QueryFunction): Promise<boolean> =>
    (await rules.readsReplica(query)) || (await guard?.isReplica(query)) === true;
  return {
    async invoke(invocation, deadlineNs) {
      const operation = toSqlOperation(model, invocation, options.readClause);
      const attempt = new OperationOutcomeTracker(options.wire, operation, isRolledBack);
      const isMutation = mayWrite(invocation);
      const perform = (query: QueryFunction): Promise<Completion> => {
        if (invocation.f === 'txn') return attempt.runAsTransaction(query, rules.begin);
        // A read that names its own snapshot cannot be part of a transaction.
        const isPlain = !isMutation && options.readClause !== undefined;
        return attempt
          .runAsStatement(isPlain ? query : rules.autocommit(query, isMutation), isMutation)
          .catch(async (error: unknown): Promise<Completion> => {
            const lacksTable = options.wire.classifyError(error)?.kind === 'no-table';
            if (isMutation || !lacksTable || !(await readsReplica(query))) throw error;
            return { type: 'ok', value: invocation.f === 'scan' ? [] : null };
          });
      };
      const performGuarded = async (query: QueryFunction): Promise<Completion> =>
        (await guard?.isReplica(query)) === true ? REPLICA_REFUSAL : perform(query);
      try {
        return await connection.runInSession(deadlineNs, (query) =>
          isMutation && guard !== undefined ? performGuarded(query) : perform(query),
        );
      } catch (error) {
        if (READ_ONLY_PATTERN.test(errorMessage(error))) guard?.distrust();
        // SAFETY: in MySQL the next BEGIN would commit a transaction that is still open.
        if (attempt.isOpen) connection.destroySocket();
        return attempt.errorToCompletion(error);
      }
    },
    async [Symbol.asyncDispose]() {
      connection[Symbol.dispose]();
    },
  };
}

/** Tracks the progress of one operation, to classify an error as `fail` or `info`. */
class OperationOutcomeTracker {
  /** True while the server may still have the transaction open. */
  isOpen = false;
  /** True from the moment that the commit is sent until a rollback is proven. */
  #mayHaveCommitted = false;
  readonly #wire: SqlDriverAndDialect;
  readonly #operation: SqlStatementsRunner;
  readonly #isRolledBack: ProvenRollbackPredicate;

  constructor(
    wire: SqlDriverAndDialect,
    operation: SqlStatementsRunner,
    isRolledBack: ProvenRollbackPredicate,
  ) {
    this.#wire = wire;
    this.#operation = operation;
    this.#isRolledBack = isRolledBack;
  }

  async runAsStatement(query: QueryFunction, isMutation: boolean): Promise<Completion> {
    this.#mayHaveCommitted = isMutation;
    try {
      return await this.#operation(new Table(this.#wire, query));
    } catch (error) {
      if (this.#isAbortError(error)) await this.#confirmRollback(error, query);
      throw error;
    }
  }

  async runAsTransaction(query: QueryFunction, begin: SessionRules['begin']): Promise<Completion> {
    this.isOpen = true;
    try {
      await begin(query);
      const completion = await this.#operation(new Table(this.#wire, query));
      // Commit read-only transactions too: isolation levels guarantee nothing for aborted ones.
      this.#mayHaveCommitted = true;
      await query('COMMIT');
      return completion;
    } catch (error) {
      if (this.#isAbortError(error)) {
        await this.#confirmRollback(error, query);
        this.isOpen = await query('ROLLBACK').then(
          () => false,
          () => true,
        );
      }
      throw error;
    }
  }

  /** Nothing can take effect before the commit is sent. After that, only a proven rollback is a failure. */
  errorToCompletion(error: unknown): Completion {
    const type = this.#mayHaveCommitted ? 'info' : 'fail';
    return { type, error: describeError(this.#wire, error) };
  }

  async #confirmRollback(error: unknown, query: QueryFunction): Promise<void> {
    this.#mayHaveCommitted &&= !(await this.#isRolledBack(error, query).catch(() => false));
  }

  #isAbortError(error: unknown): boolean {
    return (this.#wire.classifyError(error)?.kind ?? 'other') !== 'other';
  }
}
