import { expect, test } from 'vitest';
import { formatTimestamps, buildTimeline } from './timeline.ts';
import type { CounterexampleOperation } from '../../results/verdict.ts';

function operation(overrides: Partial<CounterexampleOperation>): CounterexampleOperation {
  const what = { f: 'read', key: null, description: 'read → 5', input: null, output: 5 };
  const times = { invokeTime: 1_000_000, returnTime: 2_000_000, returnIndex: 1 };
  const node = { node: null, servedBy: null };
  const plain = { line: 1, outcome: 'ok', applied: true, isWeak: false, isOwn: false } as const;
  return { id: 0, process: 3, ...plain, ...what, ...times, ...node, ...overrides };
}

test('lanes are named after processes, and line numbers replace missing timestamps', () => {
  const timeless = { invokeTime: null, returnTime: null, line: 7, returnLine: 9 };
  const named = operation({ processName: 'client-0', ...timeless });
  const { lanes, timestamps } = buildTimeline([named, operation({ id: 2, returnIndex: 3 })], 0);
  expect(lanes.map(({ title }) => title)).toEqual(['client-0', 'process 3']);
  expect(formatTimestamps(timestamps)).toEqual(['line 7', 'line 9', '0.001 s', '0.002 s']);
});

test('timestamps get as many digits as needed to distinguish them', () => {
  expect(formatTimestamps([1e6, 2e6])).toEqual(['0.001 s', '0.002 s']);
  expect(formatTimestamps([5_000_100_000, 5_000_200_000])).toEqual(['5.000100 s', '5.000200 s']);
  expect(formatTimestamps([100_000, 200_000])).toEqual(['100 µs', '200 µs']);
  expect(formatTimestamps([100, 200])).toEqual(['100 ns', '200 ns']);
});
