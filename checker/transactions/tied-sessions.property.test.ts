import { expect, test } from 'vitest';
import { propertyTestRuns } from '../testing/runs.ts';
import { checkTransactions } from './check.ts';
import { levelsByBruteForce } from './testing/brute-force.ts';
import { generateSmallHistory } from './testing/draw-history.ts';
import {
  toJsonLines,
  STORED_OBJECT_TYPES,
  parseHistoryText,
  type SmallTransaction,
} from './testing/small-history.ts';
import { verifyCycle } from './verify-cycle.ts';

/** Makes each transaction start exactly when the previous one of its process ends. */
function tieSessionTimes(all: readonly SmallTransaction[]): readonly SmallTransaction[] {
  return all.map((txn) => {
    const ends = all.filter(
      (other) => other.process === txn.process && other.complete < txn.invoke,
    );
    return ends.length === 0
      ? txn
      : { ...txn, invoke: Math.max(...ends.map(({ complete }) => complete)) };
  });
}

test.each(STORED_OBJECT_TYPES)(
  '%s: session levels agree with brute force when a transaction starts as its predecessor ends',
  (objects) => {
    let brokenBySession = 0;
    for (let seed = 0; seed < propertyTestRuns(4000, 10); seed++) {
      const small = tieSessionTimes(generateSmallHistory(seed));
      const rows = small.map((txn) => {
        const { type, value } = JSON.parse(toJsonLines([txn], objects).split('\n')[1] ?? '');
        return JSON.stringify({
          type,
          process: txn.process,
          value,
          start: txn.invoke,
          end: txn.complete,
        });
      });
      const history = parseHistoryText(`${rows.toReversed().join('\n')}\n`);
      const verdict = checkTransactions(history, { wanted: 'causal' });
      if ('message' in verdict) throw new Error(verdict.message);
      expect(verdict.levels, `seed ${seed}`).toEqual(levelsByBruteForce(small, objects));
      for (const { cycle = [] } of verdict.anomalies)
        expect(verifyCycle(history, cycle)).toBeUndefined();
      if (verdict.levels.serializable && !verdict.levels['strong-session-serializable'])
        brokenBySession++;
    }
    expect(brokenBySession).toBeGreaterThan(5);
  },
);
