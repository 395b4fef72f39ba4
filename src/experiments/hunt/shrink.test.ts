import { expect, test } from 'vitest';
import {
  chooseBestReproduction,
  chooseNextReproduction,
  type ReproductionCounts,
} from './shrink.ts';

const WORKS = { runs: 3, failed: 3 };
const USELESS = { runs: 8, failed: 0 };
const NONE = 'without faults';
const ALL = 'with all of its faults';

function next(tried: Readonly<Record<string, ReproductionCounts>>, count = 3, active = [2]) {
  return chooseNextReproduction({ count, active }, new Map(Object.entries(tried)));
}

test('the attempt without faults is repeated until it has failed three times', () => {
  expect(next({})).toMatchObject({ type: 'try', attempt: { name: NONE, faults: [] } });
  expect(next({ [NONE]: { runs: 5, failed: 2 } })).toMatchObject({ attempt: { name: NONE } });
  const known = { type: 'known', attempt: { name: NONE } };
  expect(next({ [NONE]: { runs: 6, failed: 3 } })).toMatchObject(known);
});

test('an attempt that can no longer fail in three of ten runs is dropped for the next', () => {
  expect(next({ [NONE]: { runs: 7, failed: 0 } })).toMatchObject({ attempt: { name: NONE } });
  expect(next({ [NONE]: USELESS })).toMatchObject({ attempt: { faults: [2] } });
  const one = 'with fault 2 of its 3';
  expect(next({ [NONE]: USELESS, [one]: USELESS })).toMatchObject({ attempt: { name: ALL } });
  const tried = { [NONE]: USELESS, [one]: USELESS, [ALL]: { runs: 9, failed: 1 } };
  expect(next(tried)).toEqual({ type: 'unknown' });
});

test('minimization removes every fault that the violation does not need', () => {
  const needed = new Set([2, 5]);
  const tried: Record<string, ReproductionCounts> = {};
  let step = next(tried, 6, [5]);
  for (let i = 0; i < 100 && step.type === 'try'; i++) {
    const { name, faults } = step.attempt;
    tried[name] = needed.isSubsetOf(new Set(faults)) ? WORKS : USELESS;
    step = next(tried, 6, [5]);
  }
  expect(step).toMatchObject({ type: 'known', attempt: { faults: [2, 5] } });
});

test('a run without faults has only one reproduction attempt', () => {
  expect(next({ [NONE]: USELESS }, 0, [])).toEqual({ type: 'unknown' });
});

test('the reported attempt is the smallest that works, or else the one that failed most often', () => {
  const best = (tried: Readonly<Record<string, ReproductionCounts>>) =>
    chooseBestReproduction({ count: 3, active: [2] }, new Map(Object.entries(tried))).attempt.name;
  expect(best({ [NONE]: { runs: 4, failed: 1 }, [ALL]: { runs: 2, failed: 1 } })).toBe(ALL);
  expect(best({ [NONE]: { runs: 3, failed: 0 } })).toBe(ALL);
  const two = 'with faults 2, 3 of its 3';
  const whole = { [NONE]: USELESS, 'with fault 2 of its 3': USELESS, [ALL]: WORKS };
  expect(best(whole)).toBe(ALL);
  expect(best({ ...whole, [two]: WORKS })).toBe(two);
});
