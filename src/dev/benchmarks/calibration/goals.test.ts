import { defined } from '../../../lib/assert.ts';
import { expect, test } from 'vitest';
import { makeRandom } from '../../../lib/prng.ts';
import { CALIBRATION_CASES, type CalibrationCase } from './cases.ts';
import { evaluateGoals, simulateComparisons } from './goals.ts';

const identical = defined(CALIBRATION_CASES[0], 'no case');
const delay = defined(CALIBRATION_CASES[1], 'no case');

/** Replays a recording with 5 % of noise in which the second variant has `ratio` times the latency. */
function replay(planted: CalibrationCase, ratio: number, pairs = 30) {
  const random = makeRandom(1);
  const run = (times: number) => ({ p50: times * (100 + 5 * random.float()) });
  const recording = Array.from({ length: pairs }, () => ({
    case: planted.name,
    machine: 'quiet' as const,
    seconds: 10,
    base: run(1),
    other: run(ratio),
  }));
  return simulateComparisons(recording, {
    planted,
    machine: 'quiet',
    metric: 'p50',
    series: 40,
    random,
  });
}

const metGoals = (result: ReturnType<typeof replay>) =>
  result && evaluateGoals(result).map(({ isMet }) => isMet);

test('the calibration goals require that a delay is detected and that identical variants are not', () => {
  expect(metGoals(replay(identical, 1))).toEqual([true, true]);
  expect(metGoals(replay(delay, 1.1))).toEqual([true]);
  expect(metGoals(replay(delay, 1))).toEqual([false]);
});

test('a delay that is larger than planned is replayed at its planned size', () => {
  const [planned, larger] = [replay(delay, 1.1), replay(delay, 3)];
  expect(larger?.ratio).toBeCloseTo(3, 1);
  expect(larger?.inTime).toEqual(planned?.inTime);
});

test('a recording with too few pairs misses its goal, and a case without pairs has no result', () => {
  expect(metGoals(replay(identical, 1, 29))).toEqual([false]);
  expect(replay(identical, 1, 0)).toBeUndefined();
});
