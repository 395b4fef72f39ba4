import { expect, test } from 'vitest';
import type { LoadMeasurement } from '../../analysis/statistics/load-measurement.ts';
import { makeMeasurement, EMPTY_COUNTS, makeCountsWithErrors } from './load/testing/figures.ts';
import { checkErrorRate, checkLoadPhase, parseMaxErrorRate } from './error-rate.ts';

const NOTHING = { figures: [], knees: [], unmeasured: EMPTY_COUNTS, canaries: EMPTY_COUNTS };

test.each<[string, Partial<LoadMeasurement>, boolean]>([
  ['an error rate at the limit', makeCountsWithErrors(50), false],
  ['an error rate above the limit', makeCountsWithErrors(51), true],
  ['unanswered operations', makeCountsWithErrors(51, { outcome: 'unanswered' }), true],
  [
    'a few slow errors that stalled a closed loop',
    { ...makeCountsWithErrors(1), slowErrorTimeShare: 0.8 },
    true,
  ],
])(
  'the error-rate gate decides correctly if one of two measurements has %s',
  (_, change, fails) => {
    const figures = [makeMeasurement(), makeMeasurement(change)];
    const failure = checkErrorRate(
      { ...NOTHING, figures },
      { maxErrorRate: 0.05, isKneeSearch: false },
    );
    expect(failure?.gate).toBe(fails ? 'bench-error-rate' : undefined);
  },
);

test.each([
  [null, 'bench-error-rate'],
  [50, undefined],
])(
  'errors fail a knee search only if no rate met the bound (best rate: %s)',
  (keptPerSecond, gate) => {
    const figures = [makeMeasurement({ ...makeCountsWithErrors(20), askedPerSecond: 100 })];
    const found = { keptPerSecond, brokenPerSecond: 100, brokenBy: ['errors'] } as const;
    const knees = [{ operation: 'write', connections: 16, bound: 'p99 < 200ms', ...found }];
    const failure = checkErrorRate(
      { ...NOTHING, figures, knees },
      { maxErrorRate: 0, isKneeSearch: true },
    );
    expect(failure?.gate).toBe(gate);
  },
);

test('--max-error-rate takes a percentage', () => {
  expect(['0%', '0.5%', '100%'].map(parseMaxErrorRate)).toEqual([0, 0.005, 1]);
  for (const text of ['5', '-1%', '101%', '']) {
    expect(() => parseMaxErrorRate(text)).toThrow(expect.objectContaining({ code: 'GONG-E540' }));
  }
});

test('the bench-load-phase gate fails if many keys were never written', () => {
  const check = (errors: number, limit: number) =>
    checkLoadPhase(
      { loadPhase: { ...makeMeasurement(makeCountsWithErrors(errors)), seconds: 1 } },
      limit,
    );
  expect(check(10, 0)).toBeUndefined();
  expect(check(300, 0.05)?.gate).toBe('bench-load-phase');
  expect(check(300, 1)).toBeUndefined();
});

test('a function of a mix that never succeeds fails the benchmark, however rare it is', () => {
  const plain = makeMeasurement();
  const figures = [
    { ...plain, functions: { scan: { ...plain, started: 12, succeeded: 0, failed: 12 } } },
  ];
  const check = (maxErrorRate: number) =>
    checkErrorRate({ figures, knees: [] }, { maxErrorRate, isKneeSearch: false });
  expect(check(0.05)?.sentence).toContain('scan');
  expect(check(1)).toBeUndefined();
});
