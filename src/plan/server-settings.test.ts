import { describe, expect, test, vi } from 'vitest';
import { endpointsCluster } from '../clusters/endpoints/endpoints-cluster.ts';
import type { Target } from '../contracts/target.ts';
import { UserError } from '../lib/user-error.ts';
import { SAMPLE_PARSED_RUN_FLAGS } from '../dev/testing/run-flags.ts';
import { collectEffectiveSettings } from '../experiments/run/recorded-settings.ts';
import {
  adoptServerReportedSettings,
  adoptStackSettings,
  findChangedSettings,
} from './server-settings.ts';
import type { RunFlags } from '../lib/options/values.ts';
import { planSoleWorkload, type RunPlan } from './run-plan.ts';
import { PEER_TOPOLOGY } from '../targets/sql/topology.ts';
import type { TopologyAccess } from '../contracts/topology.ts';
import { describePlan } from '../experiments/run/text.ts';

const ENDPOINT = 'mysql://127.0.0.1:1';
const FLAGS: RunFlags = {
  ...SAMPLE_PARSED_RUN_FLAGS,
  target: 'mariadb',
  endpoints: ENDPOINT,
  isolation: 'repeatable-read',
  workload: 'list-append',
};

type Read = NonNullable<Target['readServerSettings']>;

async function plan(readServerSettings: Read, settleNs = 3600e9, flags = FLAGS): Promise<RunPlan> {
  const planned = await planSoleWorkload(flags);
  const rules = { ...planned.rules, limits: { ...planned.rules.limits, settleNs } };
  return changeTarget({ ...planned, rules }, { readServerSettings, topology: PEER_TOPOLOGY });
}

function changeTarget(planned: RunPlan, members: Partial<Target>): RunPlan {
  const target = { ...planned.system.target, ...members };
  return { ...planned, system: { ...planned.system, target } };
}

test('settings reported by the servers determine the isolation level and are recorded in the manifest', async () => {
  const reported = { 'mariadb.snapshotIsolation': 'true', 'mariadb.other': 'x' };
  const read = vi.fn<Read>().mockRejectedValueOnce(new Error('starting'));
  const planned = await plan(read.mockResolvedValue(reported));
  expect(planned.workloads[0].isolation).toBe('read-committed');
  const config = await adoptServerReportedSettings(planned);
  expect(read.mock.lastCall?.[0].explicitSettings).toEqual({
    'mariadb.isolation': 'repeatable-read',
  });
  expect(config).toMatchObject({
    workloads: [{ isolation: 'snapshot-isolation' }],
    seed: planned.seed,
  });
  expect(config.system.settings).not.toHaveProperty(['mariadb.other']);
  expect(collectEffectiveSettings(FLAGS, config)).toMatchObject(reported);
});

test('a dry run contacts no server', async () => {
  const read = vi.fn<Read>();
  const config = await adoptServerReportedSettings(await plan(read, 0, { ...FLAGS, dryRun: true }));
  expect(config.system.serverSettings).toEqual({});
  expect(read).not.toHaveBeenCalled();
});

test('the plan has the topology, which a dry run does not read', async () => {
  const topology = { servers: [], summary: ['n1 is the primary'], warnings: ['a doubt'] };
  const read = vi.fn<TopologyAccess['read']>().mockResolvedValue(topology);
  const adopt = async (flags: RunFlags) =>
    adoptServerReportedSettings(
      changeTarget(await plan(async () => ({}), 0, flags), { topology: { read, adopt() {} } }),
    );
  expect((await adopt({ ...FLAGS, dryRun: true })).system.topology).toBeUndefined();
  expect(read).not.toHaveBeenCalled();
  const config = await adopt({ ...FLAGS, primary: 'n1' });
  expect(read.mock.lastCall?.[0]).toMatchObject({ endpoints: [ENDPOINT], primary: ENDPOINT });
  expect(describePlan(config)).toMatch(/topology {2}n1 is the primary\n[^]*note {6}a doubt/);
});

test.each([
  [{ ...FLAGS, primary: 'n2' }, 'GONG-E063'],
  [{ ...SAMPLE_PARSED_RUN_FLAGS, target: 'mariadb', primary: 'n1' }, 'GONG-E149'],
  [{ ...SAMPLE_PARSED_RUN_FLAGS, endpoints: 'http://127.0.0.1:1', primary: 'n1' }, 'GONG-E149'],
])('--primary must name an endpoint of a store with replicas (%#)', async (flags, code) => {
  await expect(planSoleWorkload(flags)).rejects.toMatchObject({ code });
});

test('a run whose server settings cannot be read ends at its first probe', async () => {
  const silent = await plan(() => Promise.reject(new Error('connection refused')), 0);
  await expect(
    (await adoptServerReportedSettings(silent)).system.target.probe(ENDPOINT, 1),
  ).rejects.toMatchObject({
    code: 'GONG-E033',
    why: 'connection refused',
  });
  const error = new UserError({ kind: 'usage', code: 'GONG-E570', what: '', why: '', fix: '' });
  const refusing = await adoptServerReportedSettings(await plan(() => Promise.reject(error)));
  await expect(refusing.system.target.probe(ENDPOINT, 1)).rejects.toBe(error);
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
    const revised = await adoptStackSettings(planned, cluster, signal);
    expect(revised).toMatchObject({
      workloads: [{ isolation: 'snapshot-isolation' }],
      system: { settings: ON, keyPrefix: planned.system.keyPrefix },
    });
    expect(revised?.faults).toBe(planned.faults);
  });

  test('give the same plan as those of --endpoints, so that a MariaDB replica may lag', async () => {
    const endpoints = cluster.nodes.map((node) => cluster.url(node)).join();
    const flags = { ...SAMPLE_PARSED_RUN_FLAGS, target: 'mariadb', endpoints, audit: true };
    const planned = await plan(async () => ({ 'mariadb.galera': 'false' }), 0, flags);
    const ofEndpoints = await adoptServerReportedSettings(planned);
    const ofStack = await adoptStackSettings(planned, cluster, signal);
    expect(planned.workloads[0].allowance.hasWeakReads).toBe(false);
    expect(ofStack?.workloads).toMatchObject([
      { allowance: { hasWeakReads: true }, load: { outlivesLag: 'steady' } },
    ]);
    expect([ofStack?.workloads, ofStack?.audit]).toEqual([
      ofEndpoints.workloads,
      ofEndpoints.audit,
    ]);
  });

  test('have time to report a setting that the file announces', async () => {
    const planned = await plan(vi.fn<Read>().mockResolvedValueOnce(OFF).mockResolvedValue(ON));
    const clusterKind = { ...planned.system.clusterKind, awaitedSettings: ON };
    const config = { ...planned, system: { ...planned.system, clusterKind } };
    expect((await adoptStackSettings(config, cluster, signal))?.system.serverSettings).toEqual(ON);
  });

  test('have time to replicate their data', async () => {
    const planned = await plan(() => Promise.resolve({}));
    const isReplicated = vi
      .fn<() => Promise<boolean>>()
      .mockResolvedValueOnce(false)
      .mockResolvedValue(true);
    const config = changeTarget(planned, { isReplicated });
    await adoptStackSettings(config, cluster, signal);
    expect(isReplicated).toHaveBeenCalledTimes(2);
  });

  test.each(['leader', 'follower'] as const)('are refused if each is a %s', async (role) => {
    const planned = await plan(() => Promise.resolve({}));
    const members = { onlyFollowersDial: true, probe: async () => ({ role }) };
    await expect(
      adoptStackSettings(changeTarget(planned, members), cluster, signal, 0),
    ).rejects.toMatchObject({ code: 'GONG-E815' });
  });

  test('must report the same settings at the end, unless they do not respond', async () => {
    const compare = async (read: Read) =>
      findChangedSettings({ ...(await plan(read)).system, serverSettings: ON }, cluster, signal, 0);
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
    const { system: config } = await plan(() => Promise.reject(refusal));
    expect((await findChangedSettings(config, cluster, signal, 0))?.code).toBe(expected);
  });

  test('must not contradict a setting that they did not report at the start', async () => {
    const config = { ...(await plan(() => Promise.resolve(OFF))).system, settings: ON };
    expect((await findChangedSettings(config, cluster, signal, 0))?.code).toBe('GONG-E816');
  });
});
