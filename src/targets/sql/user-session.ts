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
  return {
    run: (deadlineNs, work) =>
      connection
        .runInSession(deadlineNs, (_, sender) =>
          work(sender).then(ignore, (error: unknown) => recover(sender, error)),
        )
        .catch((error: unknown) => {
          connection.destroySocket();
          return describe(error);
        }),
    [Symbol.dispose]: () => connection[Symbol.dispose](),
  };
}

function ignore(): undefined {}
