import { expect, test } from 'vitest';
import { listAppend } from '../../../workloads/isolation.ts';
import { makeRaftTarget } from '../../targets/raft/index.ts';
import { selectIsolationCheck, applyIsolationFlag } from './isolation-flag.ts';
import { findWorkloadMismatch } from '../../targets/workload-compatibility.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
import { describeDocumentedAnomalies } from '../documented-anomalies.ts';
import { planFlat } from '../../dev/testing/flat-plan.ts';

const WITH_LEVELS = {
  ...makeRaftTarget(),
  isolation: { setting: 'db.isolation', levels: ['read-committed', 'repeatable-read'] },
};

test.each<[Partial<RunFlags>, string | undefined]>([
  [{ workload: 'list-append' }, 'strict-serializable'],
  [{ isolation: 'read-committed' }, 'read-committed'],
  [{ workload: 'bank' }, undefined],
  [{ workload: 'bank', isolation: 'serializable' }, 'serializable'],
  [{ workload: 'bank', defect: 'txn-g-single' }, 'snapshot-isolation'],
])('a run with %j is checked at the isolation level %s', async (flags, level) => {
  expect((await planFlat({ ...DEFAULT_RUN_FLAGS, ...flags })).isolation).toBe(level);
});

test.each<[Partial<RunFlags>, string]>([
  [{ isolation: 'strong' }, 'GONG-E500'],
  [{ isolation: 'serializable', defect: 'txn-g-single' }, 'GONG-E500'],
  [{ isolation: 'serializable', workload: 'register' }, 'GONG-E502'],
  [{ workload: 'list-append', values: '5' }, 'GONG-E503'],
  [{ defect: 'txn-none', nodes: '3' }, 'GONG-E504'],
  [{ defect: 'txn-none', nemesis: 'kill' }, 'GONG-E504'],
  [{ defect: 'client-loses-writes', workload: 'long-fork' }, 'GONG-E505'],
  [{ defect: 'client-invents-values' }, 'GONG-E505'],
])('a run with %j is rejected with %s', async (flags, code) => {
  await expect(planFlat({ ...DEFAULT_RUN_FLAGS, ...flags })).rejects.toMatchObject({
    code,
  });
});

test("--isolation changes the target's setting, and the run is checked at the level that the target promises", () => {
  const settings = applyIsolationFlag(WITH_LEVELS, {}, 'repeatable-read');
  expect(settings).toEqual({ 'db.isolation': 'repeatable-read' });
  expect(() => applyIsolationFlag(WITH_LEVELS, settings, 'read-committed')).toThrow('conflicts');
  expect(() => applyIsolationFlag(WITH_LEVELS, {}, 'serializable')).toThrow(
    'raft does not offer --isolation serializable',
  );
  const promise = { consistency: 'linearizable', isolation: 'snapshot-isolation' } as const;
  const run = { target: WITH_LEVELS, promise, workload: listAppend };
  expect(selectIsolationCheck(run, { isolation: 'repeatable-read' }).isolation).toBe(
    'snapshot-isolation',
  );
});

test('the txn workload is checked at the level that the target promises, and needs no excuse', async () => {
  const config = await planFlat({
    ...DEFAULT_RUN_FLAGS,
    workload: 'txn',
    defect: 'txn-g2-item',
  });
  expect(config.isolation).toBe('serializable');
  expect(describeDocumentedAnomalies(config, config.readMode)).toBeUndefined();
});

test('list-append is rejected for a target that supports txn but does not declare the list model', () => {
  expect(findWorkloadMismatch(WITH_LEVELS, { consistency: 'linearizable' }, listAppend)?.code).toBe(
    'GONG-E147',
  );
});

test('--isolation above the guarantee of the target is rejected with the levels that it guarantees', () => {
  const promise = { consistency: 'linearizable', isolation: 'snapshot-isolation' } as const;
  const run = { target: makeRaftTarget(), promise, workload: listAppend };
  expect(() => selectIsolationCheck(run, { isolation: 'serializable' })).toThrow(
    'raft does not guarantee --isolation serializable',
  );
});
