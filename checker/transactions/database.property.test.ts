import { expect, test } from 'vitest';
import { ISOLATION_LEVELS } from '../index.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { impliesLevel, DEFAULT_LEVELS } from './levels.ts';
import { checkSimulatedDatabase } from './testing/cross-check.ts';
import { STORED_OBJECT_TYPES } from './testing/small-history.ts';

const CASES = STORED_OBJECT_TYPES.flatMap((objects) =>
  DEFAULT_LEVELS.map((level) => [objects, level] as const),
);

test.each(CASES)(
  '%s: a simulated database that provides %s is never reported to violate that level',
  (objects, level) => {
    const broken = checkSimulatedDatabase(level, objects, propertyTestRuns(80));
    // The simulation is not much stronger than required: every stronger level is sometimes violated.
    const stronger = DEFAULT_LEVELS.filter(
      (other) => other !== level && impliesLevel(other, level),
    );
    // Without predicate reads, repeatable read implies serializability.
    const breakable = stronger.filter(
      (other) => level !== 'repeatable-read' || other !== 'serializable',
    );
    expect([...broken]).toEqual(expect.arrayContaining(breakable));
  },
);

test.each(ISOLATION_LEVELS)('simulated lists and registers at %s keep that level', (level) => {
  for (const objects of STORED_OBJECT_TYPES)
    checkSimulatedDatabase(level, objects, propertyTestRuns(2000, 400));
});
