import { expect, test } from 'vitest';
import { adjustHolm } from './holm.ts';

test.each([
  { values: [0.01, 0.04, 0.03, 0.005, 0.5], adjusted: [0.04, 0.09, 0.09, 0.025, 0.5] },
  { values: [0.02, 0.02, 0.02], adjusted: [0.06, 0.06, 0.06] },
  { values: [0.0001, 0.9, 0.6, 0.04], adjusted: [0.0004, 1, 1, 0.12] },
  { values: [], adjusted: [] },
])("Holm-adjusted p-values match R's p.adjust for $values", ({ values, adjusted }) => {
  adjustHolm(values).forEach((value, i) => expect(value).toBeCloseTo(adjusted[i] ?? NaN, 12));
  expect(adjustHolm(values)).toHaveLength(adjusted.length);
});
