import { onTestFinished, vi } from 'vitest';
import type { SqlDriverAndDialect } from '../wire.ts';

/** Replaces the driver for one test. `respond` returns the value of a statement, or throws the server's error. */
export function stubDriver(
  wire: SqlDriverAndDialect,
  respond: (sql: string, port: number) => string | undefined,
): void {
  const spy = vi.spyOn(wire, 'loadDriver').mockResolvedValue(async (_, { port }) => ({
    query: async (sql) => ({ value: respond(sql, port), rows: [], matched: 1 }),
    logOut() {},
  }));
  onTestFinished(() => spy.mockRestore());
}
