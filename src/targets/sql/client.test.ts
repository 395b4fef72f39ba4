import { expect, test } from 'vitest';
import type { Invocation } from '../../contracts/client.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../mariadb/wire.ts';
import { PG_DRIVER_AND_DIALECT } from '../postgres/wire.ts';
import { startRawServer } from '../testing/raw-server.ts';
import { connectTo } from './client.ts';
import { stubSession } from './testing/stub-driver.ts';
import type { QueryFunction, SqlDriverAndDialect } from './wire.ts';

const APPEND: Invocation = { f: 'txn', value: [['append', 1, 1]] };
const LOGIN = { user: 'gong', database: 'gong', password: '' };
const WIRES = { postgres: PG_DRIVER_AND_DIALECT, mysql: MYSQL_DRIVER_AND_DIALECT };

/** Runs a transaction on a fake driver that fails the given statements. */
async function failingAt(
  statements: readonly string[],
  real: SqlDriverAndDialect,
  code: string | number,
) {
  const sent: string[] = [];
  const fields = typeof code === 'string' ? { code, severity: 'ERROR' } : { errno: code };
  const query: QueryFunction = async (sql) => {
    const [keyword = ''] = sql.split(' ');
    sent.push(keyword);
    if (statements.includes(keyword)) throw Object.assign(new Error('no'), fields);
    return { value: undefined, columns: [], rows: [], matched: 1 };
  };
  let isClosed = (): boolean => false;
  const wire: SqlDriverAndDialect = {
    ...real,
    loadDriver: async () => async (socket) => {
      isClosed = () => socket.destroyed;
      return stubSession(query);
    },
  };
  await using client = connectTo(
    { url: 'sql://127.0.0.1', portDefault: 0, wire, login: LOGIN },
    'list-append',
  );
  const { type } = await client.invoke(APPEND, 60 * SECOND);
  return { type, sent: sent.join(' '), isClosed: isClosed() };
}

test.each([
  ['postgres', '40001'],
  ['postgres', '40P01'],
  ['mysql', 1213],
  ['mysql', 9007],
] as const)('a %s commit that gets error %s fails and is not retried', async (wire, code) => {
  const expected = { type: 'fail', sent: 'BEGIN INSERT COMMIT ROLLBACK', isClosed: false };
  expect(await failingAt(['COMMIT'], WIRES[wire], code)).toEqual(expected);
});

test.each([
  ['postgres', '40003'],
  ['postgres', 'XX000'],
  ['postgres', '57P01'],
  ['mysql', 1105],
  ['mysql', 1180],
  ['mysql', 1205],
] as const)('the %s error %s leaves the outcome unknown only at the commit', async (wire, code) => {
  const atCommit = await failingAt(['COMMIT'], WIRES[wire], code);
  expect(atCommit).toEqual({ type: 'info', sent: 'BEGIN INSERT COMMIT', isClosed: true });
  const before = await failingAt(['INSERT'], WIRES[wire], code);
  expect(before).toEqual({ type: 'fail', sent: 'BEGIN INSERT', isClosed: true });
});

test('a session whose rollback fails is closed', async () => {
  expect(await failingAt(['INSERT', 'ROLLBACK'], MYSQL_DRIVER_AND_DIALECT, 1213)).toMatchObject({
    type: 'fail',
    isClosed: true,
  });
});

test.each(Object.entries(WIRES))(
  'a %s write fails when the login gets no response',
  async (_, wire) => {
    await using server = await startRawServer(() => {});
    await using client = connectTo(
      { url: server.url, portDefault: 0, wire, login: LOGIN },
      'register',
    );
    const completion = await client.invoke({ f: 'write', key: 'k', value: 1 }, 50 * MILLISECOND);
    expect(completion).toEqual({ type: 'fail', error: 'timeout' });
    await server.idle();
  },
);
