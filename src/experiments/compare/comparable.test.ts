import { expect, test } from 'vitest';
import { MANIFEST } from '../../report/testing/sample-run.ts';
import { namesBySettings, unequalIn } from './comparable.ts';

test('settings may differ; machine, version and load may not, and are named', () => {
  const { config } = MANIFEST;
  const set = { ...MANIFEST, config: { ...config, 'raft.fsync': 'never' } };
  expect(unequalIn([MANIFEST, set])).toEqual([]);
  const other = { ...MANIFEST, gong: '0.2.0', config: { ...config, duration: '30s' } };
  expect(unequalIn([MANIFEST, set, other])).toEqual([
    { name: 'version of Gong', values: ['0.1.0', '0.2.0'] },
    { name: '--duration', values: ['20s', '30s'] },
  ]);
});

test('what an older run has not recorded forbids nothing', () => {
  expect(unequalIn([MANIFEST, { ...MANIFEST, machine: '2 × CPU, 8 GiB' }])).toEqual([]);
});

test('runs are named by the settings in which they differ, where each group has one value', () => {
  const [always, never] = ['always', 'never'].map((fsync) => ({
    ...MANIFEST,
    config: { ...MANIFEST.config, 'raft.fsync': fsync },
  }));
  if (always === undefined || never === undefined) throw new Error('there are two');
  const names = ['raft.fsync=always', 'raft.fsync=never'];
  expect(namesBySettings([always, always], [never])).toEqual(names);
  expect(namesBySettings([always, never], [never])).toBeUndefined();
  expect(namesBySettings([always], [always])).toBeUndefined();
});
