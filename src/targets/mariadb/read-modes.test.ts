import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { stubDriver } from '../sql/testing/stub-driver.ts';
import { makeMariadbTarget, makeMysqlTarget } from './index.ts';
import { MYSQL_DRIVER_AND_DIALECT } from './wire.ts';

const readMode = 'server-default';

test.each([
  ['0', 6],
  ['1', 7],
  ['14', 6],
  ['15', 7],
])('with wsrep_sync_wait=%s, a session of the mode server-default has %i', async (global, own) => {
  let value = global;
  stubDriver(MYSQL_DRIVER_AND_DIALECT, (sql) => {
    value = /^SET SESSION wsrep_sync_wait = (\d+)/.exec(sql)?.[1] ?? value;
    return sql === 'SELECT @@wsrep_sync_wait' ? value : undefined;
  });
  const options = { readMode, model: 'register', inSessions: false };
  await using client = makeMariadbTarget().connect('mysql://127.0.0.1:1', options);
  await client.invoke({ f: 'read', key: 'k', value: null }, 600 * SECOND);
  expect(value).toBe(String(own));
});

test.each([
  ['0', 'weaker'],
  ['0,1', 'weaker'],
  ['6', 'weaker'],
  ['1,7', 'linearizable'],
])('the mode server-default on Galera with wsrep_sync_wait=%s is %s', (values, consistency) => {
  for (const target of [makeMariadbTarget(), makeMysqlTarget()]) {
    const { name } = target;
    const serverSettings = { [`${name}.galera`]: 'true', [`${name}.wsrep_sync_wait`]: values };
    expect(target.promises({ readMode, settings: {}, nodes: 2, serverSettings })).toMatchObject({
      consistency,
    });
  }
});
