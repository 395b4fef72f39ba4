import { expect, test, vi } from 'vitest';
import type { Target } from '../../contracts/target.ts';
import { UserError } from '../../lib/user-error.ts';
import { SAMPLE_PARSED_RUN_FLAGS } from '../../dev/testing/run-flags.ts';
import { readRunConfig, type RunConfig, type RunFlags } from './options.ts';
import { collectEffectiveSettings } from './recorded-settings.ts';
import { adoptServerReportedSettings } from './server-settings.ts';

const ENDPOINT = 'mysql://127.0.0.1:1';
const FLAGS: RunFlags = {
  ...SAMPLE_PARSED_RUN_FLAGS,
  target: 'mariadb',
  endpoints: ENDPOINT,
  isolation: 'repeatable-read',
  workload: 'list-append',
};

type Read = NonNullable<Target['readServerSettings']>;

async function plan(readServerSettings: Read, settleNs = 3600e9): Promise<RunConfig> {
  const config = await readRunConfig(FLAGS);
  return { ...config, limits: { settleNs }, target: { ...config.target, readServerSettings } };
}

test('settings reported by the servers determine the isolation level and are recorded in the manifest', async () => {
  const reported = { 'mariadb.snapshotIsolation': 'true', 'mariadb.other': 'x' };
  const read = vi.fn<Read>().mockRejectedValueOnce(new Error('starting'));
  const planned = await plan(read.mockResolvedValue(reported));
  expect(planned.isolation).toBe('read-committed');
  const config = await adoptServerReportedSettings(planned, FLAGS);
  expect(read.mock.lastCall?.[0].explicitSettings).toEqual({
    'mariadb.isolation': 'repeatable-read',
  });
  expect(config).toMatchObject({ isolation: 'snapshot-isolation', seed: planned.seed });
  expect(config.settings).not.toHaveProperty(['mariadb.other']);
  expect(collectEffectiveSettings(FLAGS, config)).toMatchObject(reported);
});

test('a dry run contacts no server', async () => {
  const read = vi.fn<Read>();
  const config = await adoptServerReportedSettings(await plan(read), { ...FLAGS, dryRun: true });
  expect(config.serverSettings).toEqual({});
  expect(read).not.toHaveBeenCalled();
});

test('a run whose server settings cannot be read ends at its first probe', async () => {
  const silent = await plan(() => Promise.reject(new Error('connection refused')), 0);
  await expect(
    (await adoptServerReportedSettings(silent, FLAGS)).target.probe(ENDPOINT, 1),
  ).rejects.toMatchObject({
    code: 'GONG-E033',
    why: 'connection refused',
  });
  const error = new UserError({ kind: 'usage', code: 'GONG-E570', what: '', why: '', fix: '' });
  const refusing = await adoptServerReportedSettings(
    await plan(() => Promise.reject(error)),
    FLAGS,
  );
  await expect(refusing.target.probe(ENDPOINT, 1)).rejects.toBe(error);
});
