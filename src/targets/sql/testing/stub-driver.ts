import { onTestFinished, vi } from 'vitest';
import type { LoggedInSession, QueryFunction, SqlDriverAndDialect } from '../wire.ts';

export function stubSession(query: QueryFunction): LoggedInSession {
  return {
    query,
    sender: { send: async ({ text }) => [await query(text)], isInTransaction: false },
    logOut() {},
    async cancel() {},
  };
}

/** Replaces the driver for one test. `respond` returns the value of a statement, or throws the server's error. */
export function stubDriver(
  wire: SqlDriverAndDialect,
  respond: (sql: string, port: number) => string | undefined,
): void {
  const spy = vi.spyOn(wire, 'loadDriver').mockResolvedValue(async (_, { port }) =>
    stubSession(async (sql) => ({
      value: respond(sql, port),
      columns: [],
      rows: [],
      matched: 1,
    })),
  );
  onTestFinished(() => spy.mockRestore());
}
