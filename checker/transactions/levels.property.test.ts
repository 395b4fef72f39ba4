import { expect, test } from 'vitest';
import { propertyTestRuns } from '../testing/runs.ts';
import { LEVELS } from './levels.ts';
import { compareWithBruteForce } from './testing/cross-check.ts';
import { STORED_OBJECT_TYPES } from './testing/small-history.ts';

test.each(STORED_OBJECT_TYPES)(
  '%s: the verdict for every isolation level agrees with a brute-force search over orders and schedules',
  (objects) => {
    const strongest = compareWithBruteForce(objects, propertyTestRuns(5000, 16));
    // Every distinguishable level was the strongest level of some history.
    expect(strongest).toEqual(new Set(LEVELS.filter((level) => level !== 'repeatable-read')));
  },
);
