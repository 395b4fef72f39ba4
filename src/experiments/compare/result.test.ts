import { expect, test } from 'vitest';
import { describeResult } from './result.ts';
import { sampleComparison } from './testing/sample-comparison.ts';

test('a variant with lower latency is reported as better, and one with higher latency as worse', () => {
  expect(describeResult(sampleComparison({ times: 0.8, pairs: 20 })).headline).toMatch(
    /^new against old: better: median latency 20 % lower \(\d+ to \d+ %\)$/,
  );
  expect(describeResult(sampleComparison({ times: 1.25, pairs: 20 })).headline).toMatch(
    /: worse: .* 25 % higher/,
  );
});

test('a result of "no difference" states the largest difference that is still possible', () => {
  expect(describeResult(sampleComparison({ times: 1, pairs: 30 })).headline).toMatch(
    /: no difference above [1-5] % in median latency$/,
  );
});

test('a comparison with too few pairs is inconclusive', () => {
  expect(describeResult(sampleComparison({ times: 0.8, pairs: 2 })).headline).toMatch(
    /: cannot tell yet from median latency: too few pairs; estimate 20 % lower$/,
  );
});

test('a faster variant with violations is disqualified, and its violations are counted', () => {
  const { headline, correctness } = describeResult(
    sampleComparison({ times: 0.8, pairs: 20, kept: false }),
  );
  expect(headline).toMatch(/new leads in median latency, but is disqualified: a run violated/);
  expect(correctness).toEqual([
    'old: 0 of 20 runs violated (at most 14 %, with 95 % confidence)',
    'new: 20 of 20 runs violated',
  ]);
});
