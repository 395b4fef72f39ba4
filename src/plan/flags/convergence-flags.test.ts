import { expect, test } from 'vitest';
import { SAMPLE_PARSED_RUN_FLAGS } from '../../dev/testing/run-flags.ts';
import { toReplayFile } from '../../experiments/hunt/trial.ts';
import { planFlat } from '../../dev/testing/flat-plan.ts';

test.each([
  ['g-counter', true],
  ['counter', false],
])('a fault of a run of %s reaches the end of the load: %s', async (workload, isReached) => {
  const flags = { workload, readMode: 'stale', nemesis: 'partition,kill', duration: '23s' };
  const { planned: plan } = await planFlat({ ...SAMPLE_PARSED_RUN_FLAGS, ...flags });
  expect(plan.some(({ atNs, durationNs }) => atNs + durationNs === 23e9)).toBe(isReached);
});

test.each([
  ['broadcast', ['2500ms', '5000ms']],
  ['lin-kv', ['500ms', '3000ms']],
])('the faults of a trial of %s start at %j', (workload, starts) => {
  const faults = [0.5e9, 3e9].map((atNs) => {
    return { kind: 'partition', shape: 'one', atNs, durationNs: 1e9, seed: '1' };
  });
  const file = toReplayFile({ options: { workload, duration: '6s' }, faults, isExact: true });
  expect(file).toMatchObject({ faults: starts.map((at) => ({ at, duration: '1000ms' })) });
});
