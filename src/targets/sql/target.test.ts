import { expect, onTestFinished, test, vi } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { makeMariadbTarget, makeTidbTarget } from '../mariadb/index.ts';
import { makeCockroachTarget, makePostgresTarget } from '../postgres/index.ts';
import { makePatroniTarget } from '../postgres/patroni/index.ts';
import { startAnswering } from '../testing/rude-server.ts';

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
  '%s with %i nodes at %s and %j promises %s',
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

test('synchronous Patroni excuses a stale comparison only for registers, and only after a pause', () => {
  const settings = TARGETS.patroni.resolveSettings({ 'patroni.replication': 'sync' });
  const find = (model: string) =>
    TARGETS.patroni
      .promises({ readMode: 'primary', settings, nodes: 3, model })
      .weaknesses?.find(({ allows }) => allows.includes('lost-update'));
  expect(find('cas-register')?.faults).toEqual(['pause', 'exec']);
  expect(find('list-append')).toBeUndefined();
});

test.each([
  ['postgres.password', 'secret'],
  ['postgres.user', 'me:secret'],
  ['postgres.isolation', 'secret'],
])('%s=%s is refused, and the error does not repeat the value', (name, value) => {
  const discreet: unknown = expect.not.stringContaining('secret');
  const error = { code: 'GONG-E466', message: discreet, why: discreet, fix: discreet };
  expect(() => TARGETS.postgres.resolveSettings({ [name]: value })).toThrow(
    expect.objectContaining(error) as Error,
  );
});

test('a missing password is a usage error as soon as the server asks for it', async () => {
  vi.stubEnv('PGPASSWORD', '');
  onTestFinished(() => void vi.unstubAllEnvs());
  // AuthenticationCleartextPassword.
  await using server = await startAnswering(['R\0\0\0\x08\0\0\0\x03']);
  const probed = TARGETS.postgres.configured?.({}, [server.url]).probe(server.url, 60 * SECOND);
  await expect(probed).rejects.toMatchObject({ code: 'GONG-E467' });
});

test.each(['/app', '?password=secret'])(
  'an endpoint that ends with %s is refused, and not repeated',
  (end) => {
    expect(() => TARGETS.postgres.configured?.({}, [`postgres://127.0.0.1:5432${end}`])).toThrow(
      /^the endpoint 127.0.0.1:5432 has a path or a query$/,
    );
  },
);

test('a run on Galera says that its default level is judged weakly', () => {
  expect(TARGETS.mariadb.remarks?.({}, 3)[0]).toContain('judged as read-committed');
  expect(TARGETS.mariadb.remarks?.({}, 1)).toEqual([]);
});
