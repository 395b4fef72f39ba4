import { expect, test } from 'vitest';
import { runs } from '../testing/runs.ts';
import { includes, LEVELS } from './levels.ts';
import { checkSimulated } from './testing/cross-check.ts';
import { OBJECTS } from './testing/small-history.ts';

const CASES = OBJECTS.flatMap((objects) => LEVELS.map((level) => [objects, level] as const));

test.each(CASES)(
  '%s: a simulated database that provides %s is never reported to violate that level',
  (objects, level) => {
    const broken = checkSimulated(level, objects, runs(80));
    // The simulation is not much stronger than required: every stronger level is sometimes violated.
    const stronger = LEVELS.filter((its) => its !== level && includes(its, level));
    // Without predicate reads, repeatable read implies serializability.
    const breakable = stronger.filter(
      (its) => level !== 'repeatable-read' || its !== 'serializable',
    );
    expect([...broken]).toEqual(expect.arrayContaining(breakable));
  },
);
