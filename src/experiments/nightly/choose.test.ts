import { expect, test } from 'vitest';
import type { Combination } from './combinations.ts';
import { chooseNextRun } from './choose.ts';
import type { LoggedRun } from './log-line.ts';

const cells: readonly Combination[] = ['a', 'b', 'c'].map((id) => ({
  id,
  target: id,
  options: {},
}));
const now = { night: 'tonight', versionOf: () => 'v1', fresh: 'new' };

function ran(cell: string, at: number, more: Partial<LoggedRun> = {}): LoggedRun {
  const common = { type: 'run', night: 'before', seed: `s${at}`, purpose: 'search' } as const;
  return { ...common, cell, at: `2026-12-0${at}`, seconds: 20, exit: 0, version: 'v1', ...more };
}

test('combinations that never ran are chosen first, in suite order', () => {
  expect(chooseNextRun(cells, [], now)).toMatchObject({ cell: { id: 'a' }, seed: 'new' });
  expect(chooseNextRun(cells, [ran('a', 1)], now)?.cell.id).toBe('b');
});

test('once all combinations have run, the least recently run is chosen', () => {
  const past = [ran('b', 1), ran('c', 2), ran('a', 3)];
  expect(chooseNextRun(cells, past, now)).toMatchObject({
    cell: { id: 'b' },
    why: 'least recently run',
  });
});

test('a changed target is chosen before unchanged targets', () => {
  const past = [ran('a', 1), ran('b', 2), ran('c', 3, { version: 'v0' })];
  expect(chooseNextRun(cells, past, now)).toMatchObject({
    cell: { id: 'c' },
    why: 'target changed',
  });
});

test('a failed seed is retried first, once per nightly run', () => {
  const failed = ran('b', 1, { exit: 1, finding: 'b: not linearizable' });
  const past = [failed, ran('c', 2), ran('a', 3)];
  expect(chooseNextRun(cells, past, now)).toMatchObject({ cell: { id: 'b' }, seed: 's1' });
  const again = { ...failed, night: 'tonight', at: '2026-12-09' };
  expect(chooseNextRun(cells, [...past, again], now)?.seed).toBe('new');
  // The seed has passed since, so it is not retried.
  expect(chooseNextRun(cells, [...past, { ...failed, exit: 0 }], now)?.seed).toBe('new');
});

test('repeats and self-tests do not count as the last run of a combination', () => {
  const past = [ran('a', 1), ran('b', 2), ran('c', 3), ran('a', 9, { purpose: 'control' })];
  expect(chooseNextRun(cells, past, now)?.cell.id).toBe('a');
});
