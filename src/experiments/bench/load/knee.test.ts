import { expect, test } from 'vitest';
import { KneeSearch } from './knee.ts';
import { figuresWith, withErrors } from './testing/figures.ts';

const BOUND = { text: 'p99 < 20ms', quantile: 'p99', limitNs: 20e6, maxErrorRate: 0 } as const;

/** Searches on a store that is slow from `breaksAt` operations a second on. */
function search(breaksAt: number, first = 100) {
  const knee = new KneeSearch(BOUND, first);
  const asked: number[] = [];
  for (let rate = knee.next; rate !== undefined; rate = knee.next) {
    asked.push(rate);
    const latencyNs = rate < breaksAt ? 1e6 : 30e6;
    knee.take(figuresWith({ askedPerSecond: rate, perSecond: rate }, latencyNs));
  }
  return { ...knee.found, asked };
}

test('the rate doubles until the bound breaks, and then the gap is halved three times', () => {
  const { asked, keptPerSecond, brokenPerSecond } = search(1000);
  expect(asked.slice(0, 5)).toEqual([100, 200, 400, 800, 1600]);
  expect(asked).toHaveLength(8);
  expect(keptPerSecond).toBeLessThan(1000);
  expect(brokenPerSecond).toBeGreaterThanOrEqual(1000);
  expect((brokenPerSecond ?? 0) / (keptPerSecond ?? 1)).toBeLessThan(1.1);
});

test('a first rate that breaks the bound ends the search', () => {
  expect(search(50)).toMatchObject({ asked: [100], keptPerSecond: null, brokenPerSecond: 100 });
});

test('a store that keeps every rate ends the search, too', () => {
  expect(search(Infinity)).toMatchObject({ brokenPerSecond: null });
});

test.each([
  ['errors', { ...withErrors(20), perSecond: 98 }, 1e6, ['errors']],
  [
    'errors that explain the low throughput',
    { ...withErrors(500), perSecond: 50 },
    1e6,
    ['errors'],
  ],
  ['latency', {}, 30e6, ['latency']],
  ['a rate that is not reached', { perSecond: 90 }, 1e6, ['backlog']],
  ['errors and latency', withErrors(1), 30e6, ['errors', 'latency']],
])('the search names its reason: %s', (_, change, latencyNs, brokenBy) => {
  const knee = new KneeSearch(BOUND, 100);
  knee.take(figuresWith({ askedPerSecond: 100, perSecond: 100, ...change }, latencyNs));
  expect(knee.found).toMatchObject({ brokenPerSecond: 100, brokenBy });
});

test('a bound may allow an error rate', () => {
  const knee = new KneeSearch({ ...BOUND, maxErrorRate: 0.1 }, 100);
  knee.take(figuresWith({ askedPerSecond: 100, perSecond: 90, ...withErrors(100) }));
  expect(knee.found).toMatchObject({ keptPerSecond: 100, brokenBy: [] });
});
