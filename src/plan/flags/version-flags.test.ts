import { expect, test } from 'vitest';
import { collectEffectiveSettings } from '../../experiments/run/recorded-settings.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
import { planFlat } from '../../dev/testing/flat-plan.ts';

const UPGRADE = {
  ...DEFAULT_RUN_FLAGS,
  target: 'etcd',
  nemesis: 'rolling:upgrade',
  from: '3.4',
  to: '3.5',
};

test.each([
  ['rolling:upgrade', { first: 'a', older: 'a', newer: 'b' }],
  ['rolling:downgrade', { first: 'a', older: 'b', newer: 'a' }],
  ['rolling:downgrade,rolling:upgrade', { first: 'a', older: 'a', newer: 'b' }],
])(
  '--nemesis %s moves the nodes from the --from version to the --to version',
  async (nemesis, versions) => {
    const config = await planFlat({ ...DEFAULT_RUN_FLAGS, nemesis, from: 'a', to: 'b' });
    expect(config.versions).toEqual(versions);
  },
);

test.each<[Partial<RunFlags>, string]>([
  [{ nemesis: 'partition,rolling' }, 'need a fault that changes versions'],
  [{ to: '' }, 'needs two different versions'],
  [{ to: '3.4' }, 'needs two different versions'],
  [{ to: 'next' }, '--to next'],
  [{ from: '3.5', to: '3.4' }, 'not a valid upgrade'],
  [{ nemesis: 'rolling:downgrade', from: '3.5', to: '3.4' }, 'downgraded from 3.5 to 3.4'],
  [{ nemesis: 'rolling:upgrade,membership' }, 'spare nodes'],
  [{ cluster: 'docker' }, '--cluster docker'],
  [{ target: 'consul' }, 'consul does not support'],
  [{ target: 'etcd@3.4' }, 'cannot be used with --target etcd@3.4'],
])('an upgrade with %j is rejected as a usage error', async (flags, message) => {
  await expect(planFlat({ ...UPGRADE, ...flags })).rejects.toMatchObject({
    kind: 'usage',
    message: expect.stringContaining(message),
  });
});

test('--target NAME@VERSION selects one version, which the manifest records', async () => {
  const flags = { ...DEFAULT_RUN_FLAGS, target: 'redis@8' };
  const config = await planFlat(flags);
  expect(config).toMatchObject({ target: { name: 'redis' }, namedVersion: '8.8' });
  expect(collectEffectiveSettings(flags, config)).toMatchObject({ version: '8.8' });
});

test('a release that Gong was never tested with gets a warning', async () => {
  const read = (target: string) => planFlat({ ...DEFAULT_RUN_FLAGS, target });
  expect((await read('postgres@16.2')).warnings).toEqual([
    expect.stringContaining('has not been tested with postgres 16.2'),
  ]);
  expect((await read('postgres@18')).warnings).toEqual([]);
});

test.each<[Partial<RunFlags>, string]>([
  [{ target: 'postgres@9' }, 'postgres 9 is older than 12, and needs a recovery.conf'],
  [{ target: 'etcd@./no/etcd' }, 'is neither an executable file nor a directory with etcd'],
  [{ target: 'raft@1' }, 'raft has no named versions'],
  [{ target: 'postgres@18', cluster: 'docker' }, 'with --cluster docker'],
  [{ target: 'etcd@3.5', endpoints: 'http://127.0.0.1:1' }, 'with --endpoints'],
])('a named version with %j is rejected as a usage error', async (flags, why) => {
  await expect(planFlat({ ...DEFAULT_RUN_FLAGS, ...flags })).rejects.toMatchObject({
    code: 'GONG-E760',
    why: expect.stringContaining(why),
  });
});
