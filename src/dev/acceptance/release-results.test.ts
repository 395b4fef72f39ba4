import { expect, test } from 'vitest';
import type { Attempt } from './attempts.ts';
import { listPending, summarizeResults } from './release-results.ts';

const PASSED = { status: 'passed', isShort: false, minutes: 1, note: '' } as const;
const RESULTS: readonly Attempt[] = [
  { ...PASSED, name: 'good', status: 'inconclusive', note: 'exit 5' },
  { ...PASSED, name: 'good' },
  { ...PASSED, name: 'bad', status: 'failed', note: 'Error: lost a write' },
  { ...PASSED, name: 'speed', status: 'failed' },
  { ...PASSED, name: 'vague', status: 'inconclusive' },
  { ...PASSED, name: 'partial', status: 'skipped', isShort: true, note: 'Go is not installed' },
  { ...PASSED, name: 'slow', minutes: 13 },
];

test('a resumed check continues with new scenarios, and repeats neither a pass nor a wrong result', () => {
  const scenarios = ['good', 'bad', 'speed', 'vague', 'partial', 'new'].map((name) => ({ name }));
  const pending = listPending(scenarios, RESULTS, [{ name: 'speed' }]);
  expect(pending.map(({ name }) => name)).toEqual(['new', 'speed', 'vague', 'partial']);
});

test.each([
  [['good', 'slow'], 0, '2 passed, 0 failed, 0 inconclusive, 0 skipped, 0 not run'],
  [['good', 'partial'], 2, '1 passed, 0 failed, 0 inconclusive, 1 skipped, 0 not run'],
  [['good', 'new'], 2, '1 passed, 0 failed, 0 inconclusive, 0 skipped, 1 not run'],
  [['good', 'vague'], 1, '1 passed, 0 failed, 1 inconclusive, 0 skipped, 0 not run'],
  [['bad', 'partial'], 1, '0 passed, 1 failed, 0 inconclusive, 1 skipped, 0 not run'],
])('the scenarios %j give exit code %i', (names, exit, totals) => {
  expect(summarizeResults(names, RESULTS)).toEqual({ exit, text: expect.stringContaining(totals) });
});

test('the summary shows both attempts, the reason for a skip, and a slow long form', () => {
  const { text } = summarizeResults(['good', 'partial', 'slow'], RESULTS);
  expect(text).toContain('good passed at the second attempt\n  attempt 1 inconclusive: exit 5\n');
  expect(text).toContain('partial skipped: Go is not installed');
  expect(text).toMatch(/^slow +passed +long +13\.0 +took over 12 minutes/m);
});
