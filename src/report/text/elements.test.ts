import { expect, test } from 'vitest';
import type { SomeElements } from '../../../checker/index.ts';
import { summarizeSetOrQueueElements } from './verdict.ts';

const some = (count: number): SomeElements => ({
  count,
  first: Array.from({ length: Math.min(count, 8) }, (_, element) => ({ key: 'k', element })),
});

test('the summary of elements leaves out empty kinds and names only the first of many', () => {
  const none = { left: some(0), duplicated: some(0), recovered: some(0), unexpected: some(1) };
  const queue = { type: 'queue', attempted: 9, acknowledged: 8, lost: some(6), ...none } as const;
  expect(summarizeSetOrQueueElements(queue)).toEqual([
    '  elements: 9 attempted, 8 acknowledged · 6 lost: 0 of k, 1 of k, 2 of k, 3 of k, … · 1 unexpected: 0 of k',
  ]);
});

test('the summary of a set shows how long elements were missing from reads', () => {
  const set = {
    type: 'set',
    attempted: 2,
    acknowledged: 2,
    stable: 2,
    stale: some(1),
    lost: some(0),
    neverRead: some(0),
    unexpected: some(0),
    stableLatency: { medianNs: 0, p99Ns: 5e6, maxNs: 5e6 },
    lostLatency: null,
  } as const;
  expect(summarizeSetOrQueueElements(set)).toEqual([
    '  elements: 2 attempted, 2 acknowledged · 2 stable · 1 stale: 0 of k',
    '  time until an element appeared in all reads: median 0 ns, p99 5.00 ms, max 5.00 ms',
  ]);
});
