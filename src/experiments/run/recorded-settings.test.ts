import { expect, test } from 'vitest';
import { MANIFEST } from '../../report/testing/sample-run.ts';
import { usualSettings } from './recorded-settings.ts';

test('what a run is by default is known for each target and workload that Gong has', async () => {
  expect(await usualSettings({ ...MANIFEST, target: 'raft', workload: 'register' })).toMatchObject({
    duration: '30s',
    concurrency: 10,
    readMode: 'linearizable',
    workload: { keys: 8 },
    'raft.fsync': 'always',
  });
});

test('of a target of their own only what every run has is known', async () => {
  const usual = await usualSettings({ ...MANIFEST, target: 'my store' });
  expect(usual).toMatchObject({ duration: '30s', nemesis: 'none' });
  expect(usual).not.toHaveProperty('readMode');
});
