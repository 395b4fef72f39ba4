import type { Client, Completion } from '../../contracts/client.ts';
import { Connection, type ConnectionOptions, describeError } from './connection.ts';
import { type Operation, operationOf } from './operations.ts';
import { Table } from './table.ts';
import type { Query, Wire } from './wire.ts';

/** A client of one server. An operation on a register is one statement, which commits by itself. */
export function connectTo(options: ConnectionOptions, model: string): Client {
  const connection = new Connection(options);
  return {
    async invoke(invocation, deadlineNs) {
      const attempt = new Attempt(options.wire, operationOf(model, invocation));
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
  #isCommitSent = false;
  readonly #wire: Wire;
  readonly #operation: Operation;

  constructor(wire: Wire, operation: Operation) {
    this.#wire = wire;
    this.#operation = operation;
  }

  asStatement(query: Query, isMutation: boolean): Promise<Completion> {
    this.#isCommitSent = isMutation;
    return this.#operation(new Table(this.#wire, query));
  }

  async asTransaction(query: Query): Promise<Completion> {
    this.isOpen = true;
    try {
      await query('BEGIN');
      const completion = await this.#operation(new Table(this.#wire, query));
      // Commit reads, too: a level promises nothing of what an aborted transaction saw.
      this.#isCommitSent = true;
      await query('COMMIT');
      return completion;
    } catch (error) {
      if (this.#isCertain(error)) {
        this.isOpen = await query('ROLLBACK').then(
          () => false,
          () => true,
        );
      }
      throw error;
    }
  }

  /** Nothing can take effect before the commit is sent. After that, only the server's word is proof. */
  completionAfter(error: unknown): Completion {
    const isUnknown = this.#isCommitSent && !this.#isCertain(error);
    return { type: isUnknown ? 'info' : 'fail', error: describeError(this.#wire, error) };
  }

  #isCertain(error: unknown): boolean {
    return (this.#wire.errorOf(error)?.kind ?? 'other') !== 'other';
  }
}
