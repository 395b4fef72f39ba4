import { expect, test } from 'vitest';
import { crossCheckStaleness } from './testing/cross-check.ts';

// `npm run acceptance -- stale-oracle` runs the long version of this test.
test('session guarantees, Δ and k agree with brute force and with the checker', () => {
  const counts = crossCheckStaleness(4_000);
  const common = ['k = 1', 'k = 2', 'k > 2', 'k: none', 'Δ > 0', 'Δ > 2^53 ns', 'Δ: no times'];
  const verdicts = ['readYourWrites', 'monotonicReads'].flatMap((name) => [
    `${name}: kept`,
    `${name}: broken`,
  ]);
  for (const label of [...common, ...verdicts]) {
    expect(counts.get(label), label).toBeGreaterThan(40);
  }
});
