import fc from 'fast-check';
import { expect, test } from 'vitest';
import { workloads } from '../../workloads/index.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../lib/options/values.ts';
import { UserError } from '../lib/user-error.ts';
import { TARGETS } from '../targets/index.ts';
import { planRun, revisePlan } from './run-plan.ts';
import { canShareRun } from './shared-run.ts';
import type { WorkloadPlan } from './workloads.ts';

const ENDPOINTS: Readonly<Record<string, string>> = {
  etcd: 'http://127.0.0.1:1,http://127.0.0.1:2',
  redis: 'redis://127.0.0.1:1,redis://127.0.0.1:2',
  postgres: 'postgres://127.0.0.1:1,postgres://127.0.0.1:2',
  mariadb: 'mysql://127.0.0.1:1,mysql://127.0.0.1:2',
};
const REPORTS = [
  { 'mariadb.galera': 'false', 'mariadb.snapshotIsolation': 'true', 'redis.fsync': 'always' },
  { 'mariadb.galera': 'true', 'redis.fsync': 'never', 'redis.hasSentinels': 'true' },
];

const setups = fc
  .constantFrom('raft', 'consul', 'nats', 'zookeeper', ...Object.keys(ENDPOINTS))
  .chain((target) => {
    const { readModes = [], isolation } = TARGETS.get(target)?.() ?? {};
    const endpoints = ENDPOINTS[target];
    return fc.record(
      {
        target: fc.constant(target),
        readMode: fc.constantFrom(...readModes),
        readFrom: fc.constantFrom('any', 'leader'),
        allowDocumented: fc.boolean(),
        stopOnViolation: fc.boolean(),
        ...(isolation && { isolation: fc.constantFrom(...isolation.levels) }),
        ...(endpoints && { endpoints: fc.constant(endpoints), replicasBehind: fc.constant('n2') }),
      },
      { requiredKeys: ['target', 'readMode'] },
    );
  });

/** Omits the share of the load and the keys, which alone may depend on the position. */
function withoutShare({ load, ownKeyPrefix: _prefix, ...rules }: WorkloadPlan) {
  return { ...rules, load: { ...load, concurrency: 0 } };
}

test('a workload gets the same promise, model and read rules alone and in any position of a list', async () => {
  const seen = { lists: 0, mixedReads: 0, mixedPromises: 0 };
  const orders = fc.shuffledSubarray([...workloads.keys()], { minLength: workloads.size });
  const property = fc.asyncProperty(
    setups,
    orders,
    fc.integer({ min: 2, max: 5 }),
    fc.constantFrom(undefined, ...REPORTS),
    async (options, order, count, report) => {
      const flags = { ...DEFAULT_RUN_FLAGS, ...options } as RunFlags;
      const reported = flags.endpoints === undefined ? undefined : report;
      const plan = async (workload: string) =>
        revisePlan(await planRun({ ...flags, workload }), { reported });
      const alone = new Map<string, WorkloadPlan>();
      for (const name of order) {
        const own = await plan(name).catch((error: unknown) => {
          if (!(error instanceof UserError)) throw error;
        });
        if (own && canShareRun(own.system, own.workloads[0].workload))
          alone.set(name, own.workloads[0]);
        if (alone.size === count) break;
      }
      fc.pre(alone.size > 1);
      const listed = (await plan([...alone.keys()].join())).workloads;
      expect(new Map(listed.map((one) => [one.workload.name, withoutShare(one)]))).toEqual(
        new Map(Array.from(alone, ([name, one]) => [name, withoutShare(one)])),
      );
      seen.lists++;
      if (new Set(listed.map((one) => one.allowance.hasWeakReads)).size > 1) seen.mixedReads++;
      if (new Set(listed.map((one) => JSON.stringify(one.promise))).size > 1) seen.mixedPromises++;
    },
  );
  const differing = { target: 'redis', readMode: 'any' };
  await fc.assert(property, {
    numRuns: 150,
    examples: [[differing, ['queue', 'register'], 2, undefined]],
  });
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(0);
});
