import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { makeCockroachTarget } from '../cockroachdb/index.ts';
import { stubDriver } from '../sql/testing/stub-driver.ts';
import { makePostgresTarget, makeYugabyteTarget } from './index.ts';
import { makePatroniTarget } from './patroni/index.ts';
import { PG_DRIVER_AND_DIALECT } from './wire.ts';

const URL = 'postgres://127.0.0.1:1';

async function send(make: typeof makePostgresTarget, f: string, readOnly = 'off') {
  const sent: string[] = [];
  stubDriver(PG_DRIVER_AND_DIALECT, (sql) => {
    if (sql.includes('transaction_read_only')) return readOnly;
    return sql.includes('pg_is_in_recovery') ? 'false' : void sent.push(sql);
  });
  const options = { readMode: 'default', model: 'register', inSessions: false };
  await using client = make().withSettings?.({}, [URL]).connect(URL, options);
  await client?.invoke({ f, key: 'k', value: 1 }, 600 * SECOND);
  return sent;
}

test.each([makePostgresTarget, makePatroniTarget, makeCockroachTarget, makeYugabyteTarget])(
  '$name sends a statement and its level to a running server in one query, and nothing else',
  async (make) => {
    for (const f of ['read', 'write'])
      expect(await send(make, f)).toEqual([
        expect.stringMatching(/^(SET TRANSACTION|BEGIN) ISOLATION LEVEL SERIALIZABLE; /),
      ]);
  },
);

test('a read that a proxy routes to a standby stays a plain read', async () => {
  expect(await send(makePostgresTarget, 'read', 'on')).toEqual([expect.stringMatching(/^SELECT/)]);
  expect(await send(makePostgresTarget, 'write', 'on')).toEqual([expect.stringMatching(/^SET/)]);
});

test('a table that only a standby behind a proxy lacks has not vanished', async () => {
  const sent: string[] = [];
  stubDriver(PG_DRIVER_AND_DIALECT, (sql) => {
    if (!sql.startsWith('SELECT v')) return void sent.push(sql);
    throw Object.assign(new Error('no table'), { code: '42P01', severity: 'ERROR' });
  });
  expect(await makePostgresTarget().probe(URL, 600 * SECOND)).toMatchObject({ role: 'leader' });
  expect(sent.join()).not.toContain('CREATE');
});

test.each([
  ['register', { f: 'write', key: 'k', value: 1 }],
  ['list-append', { f: 'txn', value: [['append', 1, 1]] }],
  ['list-append', { f: 'txn', value: [['r', 1, null]] }],
])('a session that outlives a promotion leaves the level of a standby (%#)', async (model, op) => {
  let [isStandby, mode] = [true, ''];
  const modes: string[] = [];
  stubDriver(PG_DRIVER_AND_DIALECT, (sql) => {
    mode = /ISOLATION LEVEL ([A-Z ]+)/.exec(sql)?.[1] ?? mode;
    if (sql.includes('gong_kv')) modes.push(mode);
    return sql.includes('pg_is_in_recovery') ? String(isStandby) : undefined;
  });
  const options = { readMode: 'default', model, inSessions: false };
  await using client = makePostgresTarget().withSettings?.({}, [URL]).connect(URL, options);
  await client?.invoke(op, 600 * SECOND);
  isStandby = false;
  await client?.invoke(op, 600 * SECOND);
  expect(modes).toEqual(['REPEATABLE READ READ ONLY', 'SERIALIZABLE']);
});
