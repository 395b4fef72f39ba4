import { expect, test } from 'vitest';
import { propertyTestRuns } from '../testing/runs.ts';
import { checkTransactions } from './check.ts';
import { DEFAULT_LEVELS } from './levels.ts';
import { checkAndVerifyCycles, generateRandomCase } from './testing/cross-check.ts';
import { seededIntGenerator } from './testing/draw-history.ts';
import {
  buildHistory,
  parseTransactionShorthand,
  type SmallTransaction,
  STORED_OBJECT_TYPES,
  type StoredObjectType,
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

/** Whether a committed read of a retried value ended before the retry began. */
function hasReadBeforeRetry(all: readonly SmallTransaction[], objects: StoredObjectType): boolean {
  const isEarly = (end: number, key: string, value: number): boolean => {
    const writers = all.filter(({ steps }) =>
      steps.some((step) => step[0] === 'append' && step[1] === key && step[2] === value),
    );
    const retry = writers.find(({ outcome }) => outcome !== 'fail');
    return (
      retry !== undefined && end < retry.invoke && writers.some((one) => one.invoke < retry.invoke)
    );
  };
  return all.some(
    ({ outcome, steps, complete }) =>
      outcome === 'ok' &&
      steps.some(
        ([f, key, values]) =>
          f === 'r' &&
          values.slice(objects === 'lists' ? 0 : -1).some((value) => isEarly(complete, key, value)),
      ),
  );
}

test.each(STORED_OBJECT_TYPES)(
  '%s: a read that ends before the retry begins is an aborted read',
  (objects) => {
    const check = (texts: readonly string[]) =>
      checkAndVerifyCycles(parseTransactionShorthand(texts), objects);
    expect(check(['!ax1', 'ax1', 'rx1']).anomalies).toEqual([]);
    expect(check(['!ax1', '!ax1', 'rx1', 'ax1']).anomalies[0]).toMatchObject({
      name: 'G1a',
      transactions: [2, 0, 3],
    });
  },
);

test.each(STORED_OBJECT_TYPES)(
  '%s: aborted attempts change a verdict only by an early read, or by leaving read uncommitted undecided',
  (objects) => {
    const seen = new Set<unknown>();
    for (let seed = 0; seed < propertyTestRuns(1500); seed++) {
      const { small, setting } = generateRandomCase(seed);
      const retried = addAbortedAttempts(small, seed);
      if (findRepeatedWrite(buildHistory(retried, objects, setting)) === undefined) continue;
      const { levels: expected, anomalies } = checkAndVerifyCycles(small, objects, setting);
      const isUnwritten = anomalies.some(({ name }) => /unwritten|wrong-initial/.test(name));
      const { levels, unknownReasons } = checkAndVerifyCycles(retried, objects, setting);
      const weakest = expected['read-uncommitted'] || (isUnwritten ? false : undefined);
      const isEarly = setting.lacksRealTime !== true && hasReadBeforeRetry(retried, objects);
      const others = isEarly
        ? Object.fromEntries(DEFAULT_LEVELS.map((level) => [level, false]))
        : expected;
      expect([seed, levels]).toEqual([seed, { ...others, 'read-uncommitted': weakest }]);
      seen.add(levels.serializable).add(unknownReasons?.['read-uncommitted']);
    }
    expect([...seen]).toEqual(
      expect.arrayContaining([true, false, objects === 'lists' && 'retries']),
    );
  },
);

test.each([[['ax1', '!ax1', 'ax1']], [['!ax1', '?ax1', 'ax1']], [['!ax1', 'ax1 ax1']]])(
  'a value is rejected if two of its writes may have committed: %j',
  (texts) => {
    const history = buildHistory(parseTransactionShorthand(texts), 'lists');
    expect(checkTransactions(history)).toMatchObject({ kind: 'repeated-value' });
  },
);

test('read uncommitted is neither refuted nor passed if its verdict depends on a retry', () => {
  const history = buildHistory(parseTransactionShorthand(['!ax1', 'ax1', 'rx1,1']), 'lists');
  expect(checkTransactions(history, { wanted: 'read-uncommitted' })).toMatchObject({
    kind: 'repeated-value',
  });
});
