import { expect, test } from 'vitest';
import { listAppend } from '../../../workloads/isolation.ts';
import { register } from '../../../workloads/register.ts';
import { makeRandom } from '../../lib/prng.ts';
import { drawStepSettings } from './step-settings.ts';

test.each([
  [listAppend, ['range', 'wait'], ['rangeShare', 'waitShare', 'waitMs']],
  [listAppend, ['range'], ['rangeShare']],
  [listAppend, undefined, []],
  [register, ['range', 'wait'], []],
] as const)('trials of $0.name with the steps $1 vary $2', (workload, steps, expected) => {
  const random = makeRandom('steps');
  const mix = [{ workload, promise: { consistency: 'linearizable', steps } }] as const;
  const trials = Array.from({ length: 50 }, () => Object.keys(drawStepSettings(mix, random)));
  expect(new Set(trials.flat())).toEqual(new Set(expected.map((name) => `workload.${name}`)));
  expect(trials).toContainEqual([]);
});
