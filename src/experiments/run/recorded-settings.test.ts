import { expect, test } from 'vitest';
import { MANIFEST } from '../../report/testing/sample-run.ts';
import { usualSettings } from './recorded-settings.ts';

test('the default settings are available for a built-in target and workload', async () => {
  expect(await usualSettings({ ...MANIFEST, target: 'raft', workload: 'register' })).toMatchObject({
    duration: '30s',
    concurrency: 10,
    readMode: 'linearizable',
    workload: { keys: 8 },
    'raft.fsync': 'always',
  });
});

test('the default settings of a custom target include only target-independent options', async () => {
  const usual = await usualSettings({ ...MANIFEST, target: 'my store' });
  expect(usual).toMatchObject({ duration: '30s', nemesis: 'none' });
  expect(usual).not.toHaveProperty('readMode');
});
