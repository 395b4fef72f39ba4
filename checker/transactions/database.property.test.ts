import { expect, test } from 'vitest';
import { runs } from '../testing/runs.ts';
import { includes, LEVELS } from './levels.ts';
import { checkSimulated } from './testing/cross-check.ts';
import { OBJECTS } from './testing/small-history.ts';

const CASES = OBJECTS.flatMap((objects) => LEVELS.map((level) => [objects, level] as const));

test.each(CASES)('%s: a database that keeps %s is never accused of less', (objects, level) => {
  const broken = checkSimulated(level, objects, runs(80));
  // Nor does it keep much more: what includes this level is broken now and then.
  const stronger = LEVELS.filter((its) => its !== level && includes(its, level));
  // Histories that are repeatable reads are serializable.
  const breakable = stronger.filter((its) => level !== 'repeatable-read' || its !== 'serializable');
  expect([...broken]).toEqual(expect.arrayContaining(breakable));
});
