import { expect, test } from 'vitest';
import type { Topology } from '../contracts/topology.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../lib/options/values.ts';
import { listPlanWarnings, planRun } from './run-plan.ts';

const LIMIT = { threshold: ['visibility(max) < 1s'] };

/** Plans the probe from one seed of a store whose shards have one replica each. */
function plan(shards: number, flags: Partial<RunFlags> = {}, more: Partial<Topology> = {}) {
  const topology: Topology = {
    servers: Array.from({ length: 2 * shards }, (_, i) => ({
      url: `redis://127.0.0.1:${i + 1}`,
      role: i < shards ? 'primary' : 'replica',
    })),
    shards: Array.from({ length: shards }, (_, i) => ({
      keySuffix: `{${i}}`,
      servers: [i, shards + i],
    })),
    summary: [],
    warnings: [],
    ...more,
  };
  const store = { target: 'redis', endpoints: 'redis://127.0.0.1:1', workload: 'visibility' };
  return planRun({ ...DEFAULT_RUN_FLAGS, ...store, ...flags }, { topology });
}

test('discovered servers become nodes, also beyond 15, and the results record the seed apart from them', async () => {
  const { system, workloads } = await plan(9, LIMIT);
  expect(system.nodes).toBe(18);
  expect(system.clusterKind.recordedSettings).toEqual({
    endpoints: ['redis://127.0.0.1:1'],
    nodeAddresses: Array.from({ length: 18 }, (_, i) => `redis://127.0.0.1:${i + 1}`),
  });
  expect(workloads[0].load.polling?.shards?.[8]).toMatchObject({
    primary: 'n9',
    nodes: ['n9', 'n18'],
  });
});

test('a probe of the primaries still covers every shard', async () => {
  const { workloads } = await plan(3, { readMode: 'primary' });
  expect(workloads[0].load.polling?.shards?.flatMap(({ nodes }) => nodes)).toEqual([
    'n1',
    'n2',
    'n3',
  ]);
});

test.each([
  ['is down', 3, { downReplicas: ['10.0.0.9:1'] }],
  ['exceeds the limit of nodes', 26, {}],
])('a replica that %s causes a warning, and the refusal of a limit', async (_, shards, more) => {
  expect(listPlanWarnings(await plan(shards, {}, more)).join()).toContain('no read goes to');
  await expect(plan(shards, LIMIT, more)).rejects.toMatchObject({ code: 'GONG-E919' });
});

test('only shards with replicas have the weakness of a failover', async () => {
  const hasWeakness = async (more: Partial<Topology>) =>
    (await plan(1, {}, more)).workloads[0].promise.weaknesses?.some(
      ({ needs }) => needs === 'leader-change',
    );
  expect(await hasWeakness({})).toBe(true);
  const servers = [{ url: 'redis://127.0.0.1:1', role: 'primary' }] as const;
  expect(await hasWeakness({ servers, shards: [{ keySuffix: '{0}', servers: [0] }] })).toBe(false);
});
