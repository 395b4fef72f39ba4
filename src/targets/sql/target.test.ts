import { expect, onTestFinished, test, vi } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { makeCockroachTarget } from '../cockroachdb/index.ts';
import { makeMariadbTarget, makeTidbTarget } from '../mariadb/index.ts';
import { makePostgresTarget } from '../postgres/index.ts';
import { makePatroniTarget } from '../postgres/patroni/index.ts';
import { startScriptedRawServer } from '../testing/raw-server.ts';

const TARGETS = {
  postgres: makePostgresTarget(),
  cockroachdb: makeCockroachTarget(),
  mariadb: makeMariadbTarget(),
  tidb: makeTidbTarget(),
  patroni: makePatroniTarget(),
};
const SNAPSHOTS = { 'mariadb.snapshotIsolation': 'true' };

test.each([
  ['postgres', 1, 'repeatable-read', {}, 'snapshot-isolation', 'linearizable'],
  ['postgres', 1, 'serializable', {}, 'serializable', 'linearizable'],
  ['postgres', 3, 'serializable', {}, 'snapshot-isolation', 'weaker'],
  ['cockroachdb', 3, 'serializable', {}, 'serializable', 'linearizable'],
  ['mariadb', 1, 'read-uncommitted', {}, 'read-uncommitted', 'weaker'],
  ['mariadb', 1, 'repeatable-read', {}, 'read-committed', 'linearizable'],
  ['mariadb', 3, 'repeatable-read', SNAPSHOTS, 'snapshot-isolation', 'linearizable'],
  ['mariadb', 3, 'serializable', {}, 'read-committed', 'linearizable'],
  ['tidb', 3, 'repeatable-read', {}, 'snapshot-isolation', 'linearizable'],
] as const)(
  '%s with %i nodes at level %s and settings %j guarantees %s',
  (name, nodes, level, more, isolation, consistency) => {
    const target = TARGETS[name];
    const settings = target.resolveSettings({ [`${name}.isolation`]: level, ...more });
    const readMode = target.readModes[0] ?? '';
    expect(target.promises({ readMode, settings, nodes })).toMatchObject({
      isolation,
      consistency,
    });
  },
);

const LOST = ['lost-write', 'lost-update', 'dirty-read'];

test.each([
  ['postgres', 1, {}, undefined, []],
  ['postgres', 2, { 'postgres.replication': 'sync' }, ['stale-read'], ['long-fork']],
  ['patroni', 3, {}, ['stale-read'], LOST],
  ['patroni', 3, { 'patroni.replication': 'sync' }, ['stale-read'], ['dirty-read']],
  ['mariadb', 1, {}, undefined, []],
  ['mariadb', 3, {}, undefined, ['dirty-read', 'stale-or-lost']],
  [
    'mariadb',
    1,
    { 'mariadb.isolation': 'read-uncommitted' },
    ['dirty-read', 'failed-write-visible'],
    [],
  ],
] as const)(
  '%s with %i nodes and %j allows %j, and has the weaknesses %j',
  (name, nodes, given, allows, weaknesses) => {
    const target = TARGETS[name];
    const settings = target.resolveSettings(given);
    const promise = target.promises({ readMode: target.readModes[0] ?? '', settings, nodes });
    expect(promise.consistency === 'weaker' ? promise.allows : undefined).toEqual(allows);
    expect((promise.weaknesses ?? []).flatMap((weakness) => weakness.allows)).toEqual(weaknesses);
  },
);

test('synchronous Patroni allows a stale comparison only for registers, and only after a pause', () => {
  const settings = TARGETS.patroni.resolveSettings({ 'patroni.replication': 'sync' });
  const find = (model: string) =>
    TARGETS.patroni
      .promises({ readMode: 'primary', settings, nodes: 3, model })
      .weaknesses?.find(({ allows }) => allows.includes('lost-update'));
  expect(find('cas-register')?.faults).toEqual(['may-pause-node']);
  expect(find('list-append')).toBeUndefined();
});

test.each([
  ['read-committed', 'txn-kv', ['other']],
  ['serializable', 'txn-kv', undefined],
  ['read-committed', 'list-append', undefined],
])('PostgreSQL at %s with the model %s allows the anomalies %j', (level, model, allows) => {
  const settings = TARGETS.postgres.resolveSettings({ 'postgres.isolation': level });
  const { weaknesses } = TARGETS.postgres.promises({ readMode: 'default', settings, model });
  expect(weaknesses?.[0]?.allows).toEqual(allows);
});

test.each([
  ['postgres.password', 'secret'],
  ['postgres.user', 'me:secret'],
  ['postgres.isolation', 'secret'],
])('the setting %s=%s is rejected without repeating its value in the error', (name, value) => {
  const discreet: unknown = expect.not.stringContaining('secret');
  const error = { code: 'GONG-E466', message: discreet, why: discreet, fix: discreet };
  expect(() => TARGETS.postgres.resolveSettings({ [name]: value })).toThrow(
    expect.objectContaining(error) as Error,
  );
});

test('a missing password is a usage error as soon as the server requests one', async () => {
  vi.stubEnv('PGPASSWORD', '');
  onTestFinished(() => void vi.unstubAllEnvs());
  // AuthenticationCleartextPassword.
  await using server = await startScriptedRawServer(['R\0\0\0\x08\0\0\0\x03']);
  const probed = TARGETS.postgres.withSettings?.({}, [server.url]).probe(server.url, 60 * SECOND);
  await expect(probed).rejects.toMatchObject({ code: 'GONG-E467' });
});

test('a new stack may deny the login at first, because a job may still create the user', async () => {
  await using server = await startScriptedRawServer(['R\0\0\0\x08\0\0\0\x03']);
  const target = TARGETS.postgres.withSettings?.({}, undefined, true);
  expect(await target?.probe(server.url, 60 * SECOND)).toHaveProperty('failure');
});

test.each(['/app', '?password=secret'])(
  'an endpoint that ends with %s is rejected without repeating that part in the error',
  (end) => {
    expect(() =>
      TARGETS.postgres.acceptEndpoints?.([`postgres://127.0.0.1:5432${end}`], {}),
    ).toThrow(/^the endpoint postgres:\/\/127.0.0.1:5432 has a path or a query$/);
  },
);

test('a Galera run warns that its default isolation level is checked as read committed', () => {
  expect(TARGETS.mariadb.settingWarnings?.({}, 3)[0]).toContain('as read-committed');
  expect(TARGETS.mariadb.settingWarnings?.({}, 1)).toEqual([]);
});
