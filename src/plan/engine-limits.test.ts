import { expect, test } from 'vitest';
import { lacksOneWayCuts } from '../clusters/docker/engine-limits.ts';
import { DEFAULT_RUN_FLAGS } from '../lib/options/values.ts';
import { adaptPlanToEngine } from './faults/engine-limits.ts';
import { planSoleWorkload } from './run-plan.ts';

/** Returns the planned shapes before and after the probe of an engine without one-way cuts. */
async function planShapes(nemesis: string): Promise<readonly (readonly string[])[]> {
  const flags = { ...DEFAULT_RUN_FLAGS, cluster: 'docker', nemesis, duration: '20m', seed: '1' };
  const config = await planSoleWorkload(flags);
  const probeEngineLimits = async () => [['partition:one-way', 'no module'] as const];
  const clusterKind = { ...config.system.clusterKind, probeEngineLimits };
  const adapted = await adaptPlanToEngine(
    { ...config, system: { ...config.system, clusterKind } },
    () => {},
  );
  return [config, adapted].map(({ faults }) => faults.planned.map(({ shape }) => shape));
}

test('a mix omits the shapes that the engine lacks, and a named one is refused', async () => {
  const [before, after] = await planShapes('partition');
  expect(before).toContain('one-way');
  expect(after).toContain('halves');
  expect(after).not.toContain('one-way');
  const refusal = { code: 'GONG-E024', why: 'no module' };
  await expect(planShapes('partition:one-way')).rejects.toMatchObject(refusal);
});

test.each([
  [/u32/, true],
  [/nft/, false],
  [/nft|u32/, true],
  [/iptables/, false],
])('a kernel that rejects %s lacks only one-way cuts: %s', async (rejected, expected) => {
  const run = async (script: string): Promise<string> => {
    if (rejected.test(script)) throw new Error('rejected');
    return '';
  };
  expect(await lacksOneWayCuts({ run })).toBe(expected);
});
