import { expect, test } from 'vitest';
import { decideComparisonOutcome } from './compare.ts';
import { compareRuns } from './comparison-report.ts';
import { buildComparisonDocument } from './document.ts';
import { selectMetrics } from './select-metrics.ts';
import { makeCountsWithFailures, sampleComparison } from './testing/sample-comparison.ts';
import { isTradeOffSuspected } from './trade-off.ts';

/** Compares variants whose read and write latencies differ by the given factors. */
function compare(read: number, write: number, { pairs = 10, noise = 0.01, failed = 0 } = {}) {
  const sample = sampleComparison({
    times: Math.sqrt(read * write),
    pairs,
    change: ({ variant, pair, values }) => ({
      ...makeCountsWithFailures(failed * variant),
      values: {
        ...values,
        'p50(read)': 40e6 * read ** variant,
        'p50(write)': 40e6 * (write * (1 + noise * Math.sin(2 * pair))) ** variant,
      },
    }),
  });
  const metrics = selectMetrics(undefined, { hasFaults: false, functions: ['read', 'write'] });
  const result = { ...sample, report: compareRuns(sample.runs, metrics, 0.05) };
  const outcome = decideComparisonOutcome(result, []);
  return {
    ...buildComparisonDocument(result, { directory: null, outcome }),
    isSuspected: isTradeOffSuspected(result.report),
  };
}

test.each([
  [0.05, 3, 0, /^Better: median latency 61 % .*; trade-off: median write latency 20\d % higher$/],
  [
    0.5,
    8,
    4,
    /^Worse: median latency 100 % .*; trade-off: median read latency 50 % lower; significantly worse in median write latency 700 % higher$/,
  ],
  [0.5, 2, 0, /^No difference .*; trade-off: median read latency 50 % lower, but median write/],
])('the headline names the trade-off of reads × %f and writes × %f', (read, write, exit, text) => {
  const found = compare(read, write);
  expect(found.headline).toMatch(text);
  expect(found.exit).toBe(exit);
  expect(found.tradeOff?.better).toContain('p50(read)');
  expect(found.tradeOff?.worse).toContain('p50(write)');
});

test.each([
  ['differences in one direction', compare(0.5, 0.7)],
  ['a difference within the precision', compare(0.5, 1.02, { noise: 0.001 })],
  ['a difference that is not significant', compare(0.05, 1.1, { noise: 0.5 })],
  ['the lead of a disqualified variant', compare(0.5, 8, { failed: 600 })],
])('%s: no trade-off', (_, { headline, tradeOff }) => {
  expect(headline).not.toContain('trade-off');
  expect(tradeOff).toBeUndefined();
});

test('a large opposite difference that is not yet significant prolongs a comparison to 8 pairs', () => {
  expect(compare(0.05, 2, { pairs: 3, noise: 0.8 }).isSuspected).toBe(true);
  expect(compare(0.05, 2, { pairs: 8, noise: 0.8 }).isSuspected).toBe(false);
  expect(compare(0.05, 0.5, { pairs: 3, noise: 0.8 }).isSuspected).toBe(false);
  expect(compare(0.05, 2, { pairs: 3, noise: 0.001 }).isSuspected).toBe(false);
});
