import { expect, test } from 'vitest';
import type { MeasuredRun } from './comparison-report.ts';
import { sampleComparison, makeCountsWithFailures } from './testing/sample-comparison.ts';
import { buildComparisonDocument } from './document.ts';
import { decideComparisonOutcome } from './compare.ts';
import { formatComparisonText } from './text.ts';

/** Compares 20 pairs in which the second variant has `times` the latency of the first. */
function decide(times: number, change: (run: MeasuredRun) => Partial<MeasuredRun> = () => ({})) {
  const result = sampleComparison({ times, pairs: 20, change });
  const outcome = decideComparisonOutcome(result, []);
  const { answer } = buildComparisonDocument(result, { directory: null, outcome }).primary;
  return { exit: outcome.exit, answer, text: formatComparisonText(result, outcome) };
}

test('a comparison exits with 4 if the second variant is worse, and with 0 if it is better', () => {
  expect(decide(2)).toMatchObject({ exit: 4, answer: 'worse' });
  expect(decide(0.5)).toMatchObject({ exit: 0, answer: 'better' });
});

test.each([1, 2, 3, 5, 6])(
  'one run with exit code %i sets the exit code of the comparison and disqualifies its variant',
  (exit) => {
    const failure = { exit, kept: exit !== 1, why: 'the cause' };
    const found = decide(0.5, ({ variant, pair }) => (variant === 1 && pair === 3 ? failure : {}));
    expect(found).toMatchObject({ exit, answer: 'cannot tell' });
    expect(found.text).toMatch(new RegExp(`^exit ${exit} .*: new, 1 of 20 runs: the cause$`, 'm'));
  },
);

test('a variant with a higher error rate is a regression even if its latency is lower', () => {
  const { exit, answer, text } = decide(0.5, ({ variant }) =>
    makeCountsWithFailures(600 * variant),
  );
  expect([exit, answer]).toEqual([4, 'cannot tell']);
  expect(text).toContain('disqualified: its operations fail more often (60 % against 0 %)');
  expect(text).toMatch(/error rate of all runs +0 % +60 % +clearly higher/);
  expect(text).toContain('12000 failed, 0 unanswered (error rate 60 %): 12000 × overloaded');
  expect(decide(1, ({ variant }) => makeCountsWithFailures(20 * variant)).exit).toBe(4);
});

test('a comparison is inconclusive if the first variant is faster but fails more operations', () => {
  const { exit, answer } = decide(2, ({ variant }) => makeCountsWithFailures(600 * (1 - variant)));
  expect([exit, answer]).toEqual([2, 'cannot tell']);
});

test.each([0, 1])(
  'a comparison is inconclusive if variant %i is faster, but its reads find no value',
  (leader) => {
    const found = decide(leader === 0 ? 2 : 0.5, ({ variant }) => ({
      emptyReadShare: variant === leader ? 0.5 : 0,
    }));
    expect(found).toMatchObject({ exit: 2, answer: 'cannot tell' });
  },
);

test('similar error rates or one disturbed run do not disqualify a variant', () => {
  expect(decide(0.5, ({ variant }) => makeCountsWithFailures(100 + 5 * variant)).answer).toBe(
    'better',
  );
  const disturbed = decide(0.5, ({ variant, pair }) =>
    makeCountsWithFailures(pair === 4 ? 300 * variant : 0),
  );
  expect(disturbed).toMatchObject({ exit: 0, answer: 'better' });
});

test('a secondary metric shows its estimate from the first pair on, and says whether it is significant', () => {
  const rowAt = (pairs: number, times: number): string | undefined => {
    const result = sampleComparison({
      times: 1,
      pairs,
      change: ({ variant, pair, values }) => {
        const noise = 1 + 0.01 * Math.sin(5 * pair + variant);
        return { values: { ...values, p99: 70e6 * times ** variant * noise } };
      },
    });
    const text = formatComparisonText(result, decideComparisonOutcome(result, []));
    return text.split('\n').find((line) => line.includes('p99 latency'));
  };
  expect(rowAt(1, 7)).toMatch(/% higher \(too few pairs for an interval\)$/);
  expect(rowAt(12, 7)).toMatch(/600 % higher/);
  expect(rowAt(12, 1)).toMatch(/\(.* to .* %\), not significant$/);
});

test('a higher error rate decides a comparison that has too few pairs for its metric', () => {
  const result = sampleComparison({
    times: 1,
    pairs: 4,
    change: ({ variant }) => makeCountsWithFailures(300 * variant),
  });
  const outcome = decideComparisonOutcome(result, []);
  expect(outcome.exit).toBe(4);
  expect(formatComparisonText(result, outcome)).toMatch(
    /^new against old: worse: operations fail more often/,
  );
});

test.each([
  ['a few very bad runs', (pair: number) => (pair <= 2 ? 800 : 0)],
  ['errors in every run, in very different numbers', (pair: number) => (pair === 1 ? 400 : 5)],
])('%s disqualify a variant', (_, failed) => {
  const found = decide(0.5, ({ variant, pair }) => makeCountsWithFailures(variant * failed(pair)));
  expect(found).toMatchObject({ exit: 4, answer: 'cannot tell' });
});
