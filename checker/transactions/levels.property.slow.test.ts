import { expect, test } from 'vitest';
import { propertyTestRuns } from '../testing/runs.ts';
import { DEFAULT_LEVELS } from './levels.ts';
import {
  compareRangesWithBruteForce,
  compareWeakLevelsWithBruteForce,
  compareWithBruteForce,
} from './testing/cross-check.ts';
import { MISSED_WRITE_CLASSES } from './visibility/classify.ts';
import { STORED_OBJECT_TYPES } from './testing/small-history.ts';

test.each(STORED_OBJECT_TYPES)(
  '%s: the verdict for every isolation level agrees with a brute-force search over orders and schedules',
  (objects) => {
    const strongest = compareWithBruteForce(objects, propertyTestRuns(20_000, 64));
    // Every distinguishable level was the strongest level of some history.
    expect([...strongest]).toEqual(
      expect.arrayContaining(DEFAULT_LEVELS.filter((level) => level !== 'repeatable-read')),
    );
  },
);

test.each(STORED_OBJECT_TYPES)(
  '%s: the levels up to causal agree with a brute-force search over commit orders (Biswas and Enea 2019)',
  (objects) => {
    const names = compareWeakLevelsWithBruteForce(objects, propertyTestRuns(20_000, 25));
    // Lists reveal the order of their writes, so a non-monotonic read never needs a session.
    const expected = MISSED_WRITE_CLASSES.map(({ name }) => name).filter(
      (name) => objects === 'registers' || !name.endsWith('-process'),
    );
    expect([...names]).toEqual(expect.arrayContaining([...expected, 'G1c-process']));
  },
);

test.each(STORED_OBJECT_TYPES)(
  '%s: with range reads, the verdict for every level agrees with a brute-force search',
  (objects) => {
    const names = compareRangesWithBruteForce(objects, propertyTestRuns(8_000, 20));
    expect([...names]).toEqual(
      expect.arrayContaining(['repeatable-read', 'causal', 'phantom', 'G2-item']),
    );
  },
);
