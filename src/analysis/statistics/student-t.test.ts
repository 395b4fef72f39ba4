import { expect, test } from 'vitest';
import { studentCriticalValue } from './student-t.ts';

// These are the two-sided values of the standard tables.
test.for([
  [1, 0.05, 12.706],
  [2, 0.05, 4.303],
  [3, 0.01, 5.841],
  [4, 0.002, 7.173],
  [9, 0.05, 2.262],
  [30, 0.01, 2.75],
  [100, 0.05, 1.984],
] as const)('%i degrees of freedom at level %f have the critical value %f', ([df, level, t]) => {
  expect(studentCriticalValue(df, level)).toBeCloseTo(t, 2);
});
