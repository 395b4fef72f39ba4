import { expect, test } from 'vitest';
import {
  chooseBestReproduction,
  chooseNextReproduction,
  countRepeats,
  type FaultSubset,
  type Repeat,
} from './shrink.ts';

const ALL = [1, 2, 3];
const FAULTS = { all: ALL, active: [2] };

const ran = (faults: FaultSubset, failed: number, runs: number): Repeat[] =>
  Array.from({ length: runs }, (_, i) => ({
    faults,
    recurrence: i < failed ? 'recurred' : 'absent',
  }));
const works = (faults: FaultSubset) => ran(faults, 3, 3);
const useless = (faults: FaultSubset) => ran(faults, 0, 8);
const choose = (...repeats: Repeat[][]) => chooseNextReproduction(FAULTS, repeats.flat());

test('the attempt without faults is repeated until it has failed three times', () => {
  expect(choose()).toEqual({ next: [] });
  expect(choose(ran([], 2, 5))).toEqual({ next: [] });
  expect(choose(ran([], 3, 6))).toEqual({ known: [] });
});

test('an attempt that can no longer fail in three of ten runs is dropped for the next', () => {
  expect(choose(ran([], 0, 7))).toEqual({ next: [] });
  expect(choose(useless([]))).toEqual({ next: [2] });
  expect(choose(useless([]), useless([2]))).toEqual({ next: ALL });
  expect(choose(useless([]), useless([2]), ran(ALL, 1, 9))).toEqual({});
});

test('runs with another finding use up an attempt, and count neither as failed nor as passed', () => {
  const others = Array.from({ length: 8 }, (): Repeat => ({
    faults: [],
    recurrence: 'other-finding',
  }));
  expect(choose(others)).toEqual({ next: [2] });
  expect(countRepeats(others, [])).toEqual({ runs: 0, failed: 0, otherFindings: 8 });
});

test('minimization removes every fault that the violation does not need', () => {
  const repeats: Repeat[] = [];
  const step = () => chooseNextReproduction({ all: [1, 2, 3, 4, 5, 6], active: [5] }, repeats);
  for (let i = 0; i < 100; i++) {
    const { next } = step();
    if (next === undefined) break;
    repeats.push(...(next.includes(2) && next.includes(5) ? works(next) : useless(next)));
  }
  expect(step()).toEqual({ known: [2, 5] });
});

test('a run without faults has only one reproduction attempt', () => {
  expect(chooseNextReproduction({ all: [], active: [] }, useless([]))).toEqual({});
});

test('the reported attempt is the smallest that works, or else the one that failed most often', () => {
  const best = (...repeats: Repeat[][]) => chooseBestReproduction(FAULTS, repeats.flat());
  expect(best(ran([], 1, 4), ran(ALL, 1, 2))).toEqual(ALL);
  expect(best(ran([], 0, 3))).toEqual(ALL);
  const whole = [useless([]), useless([2]), works(ALL)];
  expect(best(...whole)).toEqual(ALL);
  expect(best(...whole, works([2, 3]))).toEqual([2, 3]);
});
