import { expect, test } from 'vitest';
import { IS_LONG_FORM } from '../../../checker/testing/runs.ts';
import { crossCheckStaleness } from './testing/cross-check.ts';

test('session guarantees, Δ and k agree with brute force and with the checker', () => {
  const counts = crossCheckStaleness(IS_LONG_FORM ? 30_000 : 4_000);
  const common = ['k = 1', 'k = 2', 'k > 2', 'k: none', 'Δ > 0', 'Δ > 2^53 ns', 'Δ: no times'];
  const verdicts = ['readYourWrites', 'monotonicReads'].flatMap((name) => [
    `${name}: kept`,
    `${name}: broken`,
  ]);
  for (const label of [...common, ...verdicts]) {
    expect(counts.get(label), label).toBeGreaterThan(40);
  }
});
