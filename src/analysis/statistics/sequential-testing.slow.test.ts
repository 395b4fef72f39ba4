import { expect, test } from 'vitest';
import { makeRandom } from '../../lib/prng.ts';
import { estimateCenter, intervalHalfWidth } from './center.ts';
import { significanceLevelAt } from './sequential-testing.ts';

const SERIES = 3000;
const PAIRS = 60;

test.for([0.05, 0.01])('the analyses of normal log ratios share an error rate of %f', (alpha) => {
  const random = makeRandom(String(alpha));
  const drawNormal = (): number =>
    Math.sqrt(-2 * Math.log(1 - random.float())) * Math.cos(2 * Math.PI * random.float());
  // The critical value depends only on the number of pairs.
  const criticalValues = Array.from({ length: PAIRS }, (_, i) => {
    const { degreesOfFreedom } = estimateCenter(Array.from({ length: i + 1 }, drawNormal));
    const unit = { value: 0, standardError: 1, degreesOfFreedom };
    return intervalHalfWidth(unit, significanceLevelAt(i + 1, alpha)) ?? Infinity;
  });
  const wrong = Array.from({ length: SERIES }).filter(() => {
    const values = Array.from({ length: PAIRS }, drawNormal);
    return criticalValues.some((critical, i) => {
      const { value, standardError } = estimateCenter(values.slice(0, i + 1));
      return Math.abs(value) > critical * standardError;
    });
  });
  expect(wrong.length / SERIES).toBeLessThan(1.1 * alpha);
  expect(wrong.length / SERIES).toBeGreaterThan(0.4 * alpha);
});
