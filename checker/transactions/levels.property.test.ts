import { expect, test } from 'vitest';
import { runs } from '../testing/runs.ts';
import { LEVELS } from './levels.ts';
import { compareRandom } from './testing/cross-check.ts';
import { OBJECTS } from './testing/small-history.ts';

test.each(OBJECTS)(
  '%s: a level is refuted exactly when no order and no schedule keeps it',
  (objects) => {
    const strongest = compareRandom(objects, runs(5000));
    // Histories of each kind were among them.
    expect(strongest).toEqual(new Set(LEVELS.filter((level) => level !== 'repeatable-read')));
  },
);
