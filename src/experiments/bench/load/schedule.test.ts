import { expect, test } from 'vitest';
import { checkSchedule, LoadSchedule } from './schedule.ts';
import { makeMeasurement } from './testing/figures.ts';

test('a schedule gives consecutive loads times that do not depend on the clock', () => {
  const schedule = new LoadSchedule(50_000);
  expect(schedule.reserve(1500, false)).toEqual({ startAtMs: 50_000, leadInMs: 0 });
  expect(schedule.reserve(2000, true)).toEqual({ startAtMs: 53_000, leadInMs: 1000 });
});

test.for([
  ['a complete measurement', 10, 0, undefined],
  ['a measurement that a late start has shortened', 6, 53_500, undefined],
  ['a measurement that a stall has shortened', 6, 0, 'bench-schedule'],
  ['a small rest after a late start', 1, 58_500, 'bench-schedule'],
] as const)('the bench-schedule gate with %s', ([, seconds, readyMs, gate]) => {
  const series = { startMs: 60_000 - 1000 * seconds, stepMs: 100, steps: [] };
  const figures = [makeMeasurement({ seconds, series })];
  expect(checkSchedule(figures, { count: 1, measuredMs: 10_000, readyMs })?.gate).toBe(gate);
  expect(checkSchedule(figures, { count: 2, measuredMs: 10_000, readyMs })).toBeDefined();
});
