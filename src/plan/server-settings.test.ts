import { describe, expect, test, vi } from 'vitest';
import { endpointsCluster } from '../clusters/endpoints/endpoints-cluster.ts';
import type { Target } from '../contracts/target.ts';
import { UserError } from '../lib/user-error.ts';
import { SAMPLE_PARSED_RUN_FLAGS } from '../dev/testing/run-flags.ts';
import { readRunConfig, type RunConfig, type RunFlags } from './run-config.ts';
import { collectEffectiveSettings } from '../experiments/run/recorded-settings.ts';
import {
  adoptServerReportedSettings,
  adoptStackSettings,
  findChangedSettings,
} from './server-settings.ts';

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

describe('the servers of a stack', () => {
  const cluster = endpointsCluster([ENDPOINT, 'mysql://127.0.0.1:2']);
  const { signal } = new AbortController();
  const [ON, OFF] = [
    { 'mariadb.snapshotIsolation': 'true' },
    { 'mariadb.snapshotIsolation': 'false' },
  ];

  test('determine the isolation level, and the run keeps its keys', async () => {
    const planned = await plan(() => Promise.resolve(ON));
    expect(await adoptStackSettings(planned, FLAGS, cluster, signal)).toMatchObject({
      isolation: 'snapshot-isolation',
      settings: ON,
      keyPrefix: planned.keyPrefix,
    });
  });

  test('have time to report a setting that the file announces', async () => {
    const planned = await plan(vi.fn<Read>().mockResolvedValueOnce(OFF).mockResolvedValue(ON));
    const config = { ...planned, clusterKind: { ...planned.clusterKind, awaitedSettings: ON } };
    expect((await adoptStackSettings(config, FLAGS, cluster, signal))?.serverSettings).toEqual(ON);
  });

  test('have time to replicate their data', async () => {
    const planned = await plan(() => Promise.resolve({}));
    const isReplicated = vi
      .fn<() => Promise<boolean>>()
      .mockResolvedValueOnce(false)
      .mockResolvedValue(true);
    const config = { ...planned, target: { ...planned.target, isReplicated } };
    await adoptStackSettings(config, FLAGS, cluster, signal);
    expect(isReplicated).toHaveBeenCalledTimes(2);
  });

  test.each(['leader', 'follower'] as const)('are refused if each is a %s', async (role) => {
    const planned = await plan(() => Promise.resolve({}));
    const target = { ...planned.target, onlyFollowersDial: true, probe: async () => ({ role }) };
    await expect(
      adoptStackSettings({ ...planned, target }, FLAGS, cluster, signal, 0),
    ).rejects.toMatchObject({ code: 'GONG-E815' });
  });

  test('must report the same settings at the end, unless they do not respond', async () => {
    const compare = async (read: Read) =>
      findChangedSettings({ ...(await plan(read)), serverSettings: ON }, cluster, signal, 0);
    expect(await compare(() => Promise.resolve(OFF))).toMatchObject({
      code: 'GONG-E816',
      why: expect.stringContaining('mariadb.snapshotIsolation was true and is now false'),
    });
    expect(await compare(() => Promise.resolve(ON))).toBeUndefined();
    expect(await compare(() => Promise.reject(new Error('down')))).toBeUndefined();
  });

  test.each([
    ['GONG-E571', 'GONG-E816'],
    ['GONG-E818', 'GONG-E816'],
    ['GONG-E467', undefined],
  ])('that are refused with %s at the end give the error %s', async (code, expected) => {
    const refusal = new UserError({ kind: 'usage', code, what: 'refused', why: '', fix: '' });
    const config = await plan(() => Promise.reject(refusal));
    expect((await findChangedSettings(config, cluster, signal, 0))?.code).toBe(expected);
  });

  test('must not contradict a setting that they did not report at the start', async () => {
    const config = { ...(await plan(() => Promise.resolve(OFF))), settings: ON };
    expect((await findChangedSettings(config, cluster, signal, 0))?.code).toBe('GONG-E816');
  });
});
