import { expect, test } from 'vitest';
import { listAppend } from '../../../workloads/isolation.ts';
import { register } from '../../../workloads/register.ts';
import { makeRandom } from '../../lib/prng.ts';
import { drawTransactionSettings } from './transaction-mix.ts';

test.each([
  [listAppend, ['range', 'wait'], ['rangeShare', 'waitShare', 'waitMs', 'followShare']],
  [listAppend, ['range'], ['rangeShare', 'followShare']],
  [listAppend, undefined, ['followShare']],
  [register, ['range', 'wait'], []],
] as const)('trials of $0.name with the steps $1 vary $2', (workload, steps, expected) => {
  const random = makeRandom('steps');
  const members = [{ workload, promise: { consistency: 'linearizable', steps } }] as const;
  const draw = (isClassic: boolean) =>
    Object.keys(drawTransactionSettings(members, { mix: 'any', isClassic }, random));
  const trials = Array.from({ length: 200 }, () => draw(false));
  const names = expected.map((name) => `workload.${name}`);
  expect(new Set(trials.flat())).toEqual(new Set(names));
  expect(trials).toContainEqual([]);
  expect(draw(true)).toEqual(names);
});

test('a setting stays within the limits of every workload of the trial', () => {
  const promise = { consistency: 'linearizable' } as const;
  const members = [listAppend, register].map((workload) => ({ workload, promise }));
  const request = { mix: 'commits', isClassic: true } as const;
  expect(drawTransactionSettings(members, request, makeRandom(1))['workload.keys']).toBe('256');
});
