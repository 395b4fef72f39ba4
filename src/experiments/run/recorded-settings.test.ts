import { expect, test } from 'vitest';
import { SAMPLE_MANIFEST } from '../../report/testing/sample-run.ts';
import { readDefaultSettings } from './recorded-settings.ts';

test('the default settings are available for a built-in target and workload', async () => {
  expect(
    await readDefaultSettings({ ...SAMPLE_MANIFEST, target: 'raft', workload: 'register' }),
  ).toMatchObject({
    duration: '30s',
    concurrency: 10,
    readMode: 'linearizable',
    workload: { keys: 8 },
    'raft.fsync': 'always',
  });
});

test('the default settings of a custom target include only target-independent options', async () => {
  const defaults = await readDefaultSettings({ ...SAMPLE_MANIFEST, target: 'my store' });
  expect(defaults).toMatchObject({ duration: '30s', nemesis: 'none' });
  expect(defaults).not.toHaveProperty('readMode');
});
