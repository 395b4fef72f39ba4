import type { Client, Completion } from '../../contracts/client.ts';
import { Connection, type ConnectionOptions, describeError } from './connection.ts';
import { type Operation, operationOf } from './operations.ts';
import { Table } from './table.ts';
import type { Query, Wire } from './wire.ts';

/**
 * Decides whether an error in response to a commit proves that the commit did not happen. It is called only for
 * errors that prove this in most systems, and it may use the session. A rejection leaves the outcome unknown.
 */
export type RollbackCheck = (error: unknown, query: Query) => Promise<boolean>;

export interface ClientOptions extends Omit<ConnectionOptions, 'prepare'> {
  /** Sets up each new session. Returns a check if the server's abort errors can be ambiguous. */
  readonly prepare?: (query: Query) => Promise<RollbackCheck | undefined>;
}

/** A client of one server. An operation on a register is one statement, which commits by itself. */
export function connectTo(options: ClientOptions, model: string): Client {
  let check: RollbackCheck | undefined;
  const connection = new Connection({
    ...options,
    async prepare(query) {
      check = await options.prepare?.(query);
    },
  });
  const isRolledBack: RollbackCheck = async (error, query) => (await check?.(error, query)) ?? true;
  return {
    async invoke(invocation, deadlineNs) {
      const attempt = new Attempt(options.wire, operationOf(model, invocation), isRolledBack);
      try {
        return await connection.within(deadlineNs, (query) =>
          invocation.f === 'txn'
            ? attempt.asTransaction(query)
            : attempt.asStatement(query, invocation.f !== 'read'),
        );
      } catch (error) {
        // SAFETY: in MySQL the next BEGIN would commit a transaction that is still open.
        if (attempt.isOpen) connection.drop();
        return attempt.completionAfter(error);
      }
    },
    async [Symbol.asyncDispose]() {
      connection[Symbol.dispose]();
    },
  };
}

/** One operation, and how far it got. */
class Attempt {
  /** The server may still hold its transaction. */
  isOpen = false;
  /** True from the moment that the commit is sent until a rollback is proven. */
  #mayHaveCommitted = false;
  readonly #wire: Wire;
  readonly #operation: Operation;
  readonly #isRolledBack: RollbackCheck;

  constructor(wire: Wire, operation: Operation, isRolledBack: RollbackCheck) {
    this.#wire = wire;
    this.#operation = operation;
    this.#isRolledBack = isRolledBack;
  }

  async asStatement(query: Query, isMutation: boolean): Promise<Completion> {
    this.#mayHaveCommitted = isMutation;
    try {
      return await this.#operation(new Table(this.#wire, query));
    } catch (error) {
      if (this.#isAbort(error)) await this.#confirmRollback(error, query);
      throw error;
    }
  }

  async asTransaction(query: Query): Promise<Completion> {
    this.isOpen = true;
    try {
      await query('BEGIN');
      const completion = await this.#operation(new Table(this.#wire, query));
      // Commit reads, too: a level promises nothing of what an aborted transaction saw.
      this.#mayHaveCommitted = true;
      await query('COMMIT');
      return completion;
    } catch (error) {
      if (this.#isAbort(error)) {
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
  completionAfter(error: unknown): Completion {
    const type = this.#mayHaveCommitted ? 'info' : 'fail';
    return { type, error: describeError(this.#wire, error) };
  }

  async #confirmRollback(error: unknown, query: Query): Promise<void> {
    this.#mayHaveCommitted &&= !(await this.#isRolledBack(error, query).catch(() => false));
  }

  #isAbort(error: unknown): boolean {
    return (this.#wire.errorOf(error)?.kind ?? 'other') !== 'other';
  }
}
