import { expect, test } from 'vitest';
import type { Cell } from './cells.ts';
import { chooseRun } from './choose.ts';
import type { PastRun } from './night-log.ts';

const cells: readonly Cell[] = ['a', 'b', 'c'].map((id) => ({ id, target: id, options: {} }));
const now = { night: 'tonight', versionOf: () => 'v1', fresh: 'new' };

function ran(cell: string, at: number, more: Partial<PastRun> = {}): PastRun {
  const common = { type: 'run', night: 'before', seed: `s${at}`, purpose: 'search' } as const;
  return { ...common, cell, at: `2026-12-0${at}`, seconds: 20, exit: 0, version: 'v1', ...more };
}

test('what never ran comes first, in the order of the suite', () => {
  expect(chooseRun(cells, [], now)).toMatchObject({ cell: { id: 'a' }, seed: 'new' });
  expect(chooseRun(cells, [ran('a', 1)], now)?.cell.id).toBe('b');
});

test('then comes what was not run for longest', () => {
  const past = [ran('b', 1), ran('c', 2), ran('a', 3)];
  expect(chooseRun(cells, past, now)).toMatchObject({
    cell: { id: 'b' },
    why: 'not run for longest',
  });
});

test('a target that changed comes before those that did not', () => {
  const past = [ran('a', 1), ran('b', 2), ran('c', 3, { version: 'v0' })];
  expect(chooseRun(cells, past, now)).toMatchObject({ cell: { id: 'c' }, why: 'it changed' });
});

test('a seed that failed is tried again first, once in a night', () => {
  const failed = ran('b', 1, { exit: 1, finding: 'b: not linearizable' });
  const past = [failed, ran('c', 2), ran('a', 3)];
  expect(chooseRun(cells, past, now)).toMatchObject({ cell: { id: 'b' }, seed: 's1' });
  const again = { ...failed, night: 'tonight', at: '2026-12-09' };
  expect(chooseRun(cells, [...past, again], now)?.seed).toBe('new');
  // It passed since: there is nothing to be tried again.
  expect(chooseRun(cells, [...past, { ...failed, exit: 0 }], now)?.seed).toBe('new');
});

test('repeats and controls say nothing of when a combination ran', () => {
  const past = [ran('a', 1), ran('b', 2), ran('c', 3), ran('a', 9, { purpose: 'control' })];
  expect(chooseRun(cells, past, now)?.cell.id).toBe('a');
});
