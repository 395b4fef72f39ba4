import type { SqlFailure, SqlSession, StatementSender } from '../../contracts/sql-session.ts';
import { Connection, type ConnectionOptions, describeError } from './connection.ts';

const ROLLBACK = { text: 'ROLLBACK', mode: 'simple' } as const;

/** Implements `SqlAccess.openSession`. */
export function openUserSession(options: ConnectionOptions): SqlSession {
  const { wire, login } = options;
  const connection = new Connection({ ...options, login: { ...login, allowsScripts: true } });
  const describe = (error: unknown): SqlFailure => ({
    code: wire.classifyError(error)?.code,
    error: describeError(wire, error),
  });
  const recover = async (sender: StatementSender, error: unknown): Promise<SqlFailure> => {
    const failure = describe(error);
    // The rollback fails only on a closed connection, whose transaction the server ends itself.
    if (sender.isInTransaction) await sender.send(ROLLBACK).catch(() => Promise.reject(error));
    return failure;
  };
  let isRunning = false;
  let cancelled: Promise<unknown> = Promise.resolve();
  /** SAFETY: the statement would keep its locks on the user's data, and could commit much later. */
  const abandon = (): void =>
    void (cancelled = Promise.all([cancelled, connection.abandonStatement()]).then(ignore));
  const finish = (failure: SqlFailure | undefined): SqlFailure | undefined => {
    isRunning = false;
    return failure;
  };
  const fail = (error: unknown): SqlFailure | undefined => {
    abandon();
    return finish(describe(error));
  };
  return {
    run(deadlineNs, work) {
      isRunning = true;
      return connection
        .runInSession(deadlineNs, (_, sender) =>
          work(sender).then(ignore, (error: unknown) => recover(sender, error)),
        )
        .then(finish, fail);
    },
    async [Symbol.asyncDispose]() {
      if (isRunning) abandon();
      connection[Symbol.dispose]();
      await cancelled;
    },
  };
}

function ignore(): undefined {}
