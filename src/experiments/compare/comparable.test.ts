import { expect, test } from 'vitest';
import { SAMPLE_MANIFEST } from '../../report/testing/sample-run.ts';
import { nameGroupsBySettings, findManifestMismatches } from './comparable.ts';

test('runs with different settings are comparable, but a different version or load is reported', () => {
  const { config } = SAMPLE_MANIFEST;
  const set = { ...SAMPLE_MANIFEST, config: { ...config, 'raft.fsync': 'never' } };
  expect(findManifestMismatches([SAMPLE_MANIFEST, set])).toEqual([]);
  const other = { ...SAMPLE_MANIFEST, gong: '0.2.0', config: { ...config, duration: '30s' } };
  expect(findManifestMismatches([SAMPLE_MANIFEST, set, other])).toEqual([
    { name: 'version of Gong', values: ['0.1.0', '0.2.0'] },
    { name: '--duration', values: ['20s', '30s'] },
  ]);
});

test('a field that an older manifest lacks does not make runs incomparable', () => {
  expect(
    findManifestMismatches([SAMPLE_MANIFEST, { ...SAMPLE_MANIFEST, machine: '2 × CPU, 8 GiB' }]),
  ).toEqual([]);
});

test('groups of runs are named by a differing setting only if it is constant within each group', () => {
  const [always, never] = ['always', 'never'].map((fsync) => ({
    ...SAMPLE_MANIFEST,
    config: { ...SAMPLE_MANIFEST.config, 'raft.fsync': fsync },
  }));
  if (always === undefined || never === undefined) throw new Error('expected two manifests');
  const names = ['raft.fsync=always', 'raft.fsync=never'];
  expect(nameGroupsBySettings([always, always], [never])).toEqual(names);
  expect(nameGroupsBySettings([always, never], [never])).toBeUndefined();
  expect(nameGroupsBySettings([always], [always])).toBeUndefined();
});

test('a benchmark without a version of its load has version 1', () => {
  const config = { ...SAMPLE_MANIFEST.config, operations: ['read'] };
  const runs = [config, { ...config, loadVersion: 2 }].map((one) => ({
    ...SAMPLE_MANIFEST,
    config: one,
  }));
  expect(findManifestMismatches(runs)).toEqual([
    { name: 'version of the benchmark load', values: ['1', '2'] },
  ]);
});
