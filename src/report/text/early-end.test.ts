import { expect, test } from 'vitest';
import { describeEarlyStop } from './run-details.ts';

test('the early-end message gives the time and the flag that stopped the run', () => {
  const violation = { key: 'k1', sentence: 'a stale read', time: 2e9 };
  expect(describeEarlyStop({ type: 'violation', atNs: 2.5e9, violation })).toBe(
    'stopped at 2.500 s, at the first violation (--stop-on-violation)',
  );
  const bytes = { usedBytes: 90 * 1024 ** 2, maxBytes: 100 * 1024 ** 2 };
  expect(describeEarlyStop({ type: 'disk', atNs: 61e9, ...bytes })).toBe(
    'stopped at 61.000 s: 90.0 MiB of 100.0 MiB written, and the rest is reserved for the ' +
      'results (--max-disk)',
  );
});
