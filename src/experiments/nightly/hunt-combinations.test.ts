import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { SuiteConfig } from './config/config.ts';
import { readSuite } from './suite.ts';

async function listHunts(suite: SuiteConfig) {
  using project = new ScratchProject();
  const config = project.writeJson('gong.config.json', {
    suites: { nightly: { simulated: false, ...suite } },
  });
  const { combinations } = await readSuite(undefined, { config });
  return combinations.filter(({ hunt }) => hunt !== undefined);
}

test.each<[SuiteConfig, number]>([
  [{}, 1],
  [{ settings: [{}, { 'raft.fsync': 'interval' }] }, 2],
  [{ hunt: false }, 0],
  [{ nemeses: ['kill'] }, 0],
  [{ options: { threshold: ['p99 < 1s'] } }, 0],
  [{ options: { nemesisInterval: '5s' } }, 0],
  [{ nemeses: ['kill'], hunt: true }, 1],
])('the suite %j has %i hunts', async (suite, count) => {
  expect(await listHunts(suite)).toHaveLength(count);
});

test('a hunt takes the workloads of its suite, but no threshold and no faults', async () => {
  const [hunt] = await listHunts({
    workloads: ['set', 'queue'],
    nemeses: ['kill'],
    options: { threshold: ['p99 < 1s'] },
    hunt: true,
  });
  expect(hunt?.hunt?.workloads).toEqual(['set', 'queue']);
  expect([hunt?.options.threshold, hunt?.options.nemesis]).toEqual([undefined, undefined]);
});

test('the hunt of a running cluster gets only the faults that its suite names', async () => {
  const options = { endpoints: 'http://127.0.0.1:1', ssh: 'db1', sshUnit: 'etcd' };
  const targets = [{ target: 'etcd', options }];
  expect((await listHunts({ targets }))[0]?.options.nemesis).toBe('none');
  expect(
    (await listHunts({ targets, nemeses: ['none', 'pause'], hunt: true }))[0]?.options.nemesis,
  ).toBe('pause');
});
