import { expect, test } from 'vitest';
import { InferredRaftTerms } from './probe.ts';

/** Each report is two letters: a server, and the leader that the server reports. */
function termsOf(...reports: readonly string[]): number[] {
  const terms = new InferredRaftTerms();
  return reports.map((report) =>
    terms.inferTerm({ server: report.charAt(0), leader: report.charAt(1) }),
  );
}

test('a deposed leader that still reports itself stays in its old term', () => {
  expect(termsOf('aa', 'ba', 'bb', 'aa', 'cb', 'aa', 'ab')).toEqual([1, 1, 2, 1, 2, 1, 2]);
});

test('a leader that is elected again gets a new term', () => {
  expect(termsOf('aa', 'bb', 'ba', 'aa')).toEqual([1, 2, 3, 3]);
});
