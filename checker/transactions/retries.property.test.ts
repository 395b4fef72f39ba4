import { expect, test } from 'vitest';
import { propertyTestRuns } from '../testing/runs.ts';
import { checkTransactions } from './check.ts';
import { checkAndVerifyCycles, generateRandomCase } from './testing/cross-check.ts';
import { seededIntGenerator } from './testing/draw-history.ts';
import {
  buildHistory,
  parseTransactionShorthand,
  type SmallTransaction,
  STORED_OBJECT_TYPES,
} from './testing/small-history.ts';
import { findRepeatedWrite } from './writes.ts';

/** Adds aborted copies of some transactions, before or after all others. */
function addAbortedAttempts(small: readonly SmallTransaction[], seed: number): SmallTransaction[] {
  const draw = seededIntGenerator(seed);
  const attempts = small.flatMap((one, i): SmallTransaction[] => {
    const invoke = (draw(2) === 0 ? -1000 : 1000) + 2 * i;
    const attempt = { ...one, process: 1000 + i, invoke, complete: invoke + 1 };
    return draw(2) === 0 ? [] : [{ ...attempt, outcome: 'fail' }];
  });
  return [...attempts, ...small];
}

test.each(STORED_OBJECT_TYPES)(
  '%s: aborted attempts change no verdict, except that read uncommitted cannot be refuted',
  (objects) => {
    const seen = new Set<unknown>();
    for (let seed = 0; seed < propertyTestRuns(1500); seed++) {
      const { small, setting } = generateRandomCase(seed);
      const retried = addAbortedAttempts(small, seed);
      if (findRepeatedWrite(buildHistory(retried, objects, setting)) === undefined) continue;
      const expected = checkAndVerifyCycles(small, objects, setting).levels;
      const { levels, unknownReasons } = checkAndVerifyCycles(retried, objects, setting);
      const weakest = expected['read-uncommitted'] || undefined;
      expect([seed, levels]).toEqual([seed, { ...expected, 'read-uncommitted': weakest }]);
      seen.add(levels.serializable).add(unknownReasons?.['read-uncommitted']);
    }
    expect(seen).toEqual(new Set([true, false, undefined, 'retries']));
  },
);

test.each([[['ax1', '!ax1', 'ax1']], [['!ax1', '?ax1', 'ax1']], [['!ax1', 'ax1 ax1']]])(
  'a value is rejected if two of its writes may have committed: %j',
  (texts) => {
    const history = buildHistory(parseTransactionShorthand(texts), 'lists');
    expect(checkTransactions(history)).toMatchObject({ kind: 'repeated-value' });
  },
);
