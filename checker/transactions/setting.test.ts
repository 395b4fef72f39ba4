import { expect, test } from 'vitest';
import type { TransactionHistory } from './history.ts';
import type { Level } from './levels.ts';
import { type IsolationResult, judgeIsolation } from './result.ts';
import { checkAgainstBruteForce } from './testing/cross-check.ts';
import {
  buildHistory,
  STORED_OBJECT_TYPES,
  type InitialStateAndTiming,
  parseTransactionShorthand,
} from './testing/small-history.ts';
import { findRepeatedWrite } from './writes.ts';

const parseConcurrent = (text: string) =>
  parseTransactionShorthand(text.split(' | '), { isConcurrent: true });

function judge(history: TransactionHistory, level: Level = 'serializable'): IsolationResult {
  const result = judgeIsolation(history, level);
  if ('message' in result) throw new Error(result.message);
  return result;
}

test.each([[[0]], ['unknown']] as const)(
  'a write skew on registers with the initial value %j is explained with the recorded values',
  (state) => {
    const setting = { initial: { x: state, y: state } };
    const result = judge(buildHistory(parseConcurrent('rx0 wy1 | ry0 wx1'), 'registers', setting));
    expect(result.strongest).toEqual(['strong-snapshot-isolation']);
    expect(result.anomalies).toMatchObject([
      {
        knownAs: 'write skew',
        sentences: [
          'T1 read x as 0 before T2 wrote 1 to it',
          'T2 read y as 0 before T1 wrote 1 to it',
        ],
        transactions: ['line 1, process 100: r x 0, w y 1', 'line 2, process 101: r y 0, w x 1'],
        lines: [1, 2],
      },
    ]);
  },
);

test.each([
  ['registers', [7], 'rx', 'T1 read x as nil, but its initial value is 7'],
  [
    'registers',
    'unknown',
    'rx7 | rx',
    'T1 read x as 7 and T2 as nil: no transaction wrote either value',
  ],
  ['lists', [7, 8], 'ax1 | rx1', 'as [1], which does not start with its initial state [7 8]'],
  ['lists', [7, 8], 'rx7,8 | rx7', 'as [7], which does not start with its initial state [7 8]'],
  [
    'lists',
    'unknown',
    'ax1 | rx7,1 rx8',
    'T1 read x as [7 1] and also as [8]: they start from different',
  ],
  [
    'lists',
    'unknown',
    'rx7 | rx7,8',
    'T1 read x as [7 8] and T2 as [7]: they start from different',
  ],
] as const)(
  '%s that start as %j: %s contradicts the initial state',
  (objects, x, text, explanation) => {
    const { anomalies, strongest } = checkAgainstBruteForce(parseConcurrent(text), objects, {
      initial: { x },
    });
    expect(strongest).toEqual([]);
    expect(anomalies[0]).toMatchObject({
      name: 'wrong-initial-state',
      sentences: [expect.stringContaining(explanation)],
    });
  },
);

test.each(STORED_OBJECT_TYPES)(
  '%s: a write of the initial value is ambiguous only if it is read',
  (objects) => {
    const setting: InitialStateAndTiming = { initial: { x: [7] } };
    const read = buildHistory(parseConcurrent('rx7 | ax7'), objects, setting);
    expect(findRepeatedWrite(read)).toMatchObject({ kind: 'repeated-value', line: 2 });
    expect(judgeIsolation(read, 'serializable')).toEqual(findRepeatedWrite(read));
    const unread = buildHistory(parseConcurrent('ax1 | ax7'), objects, setting);
    expect(findRepeatedWrite(unread)).toBeUndefined();
    expect(judge(unread).valid).toBe(true);
  },
);

test.each(STORED_OBJECT_TYPES)(
  '%s: without real-time data, the strict levels are unknown unless a weaker level is violated',
  (objects) => {
    const check = (texts: readonly string[]): IsolationResult =>
      judge(
        buildHistory(parseTransactionShorthand(texts), objects, { lacksRealTime: true }),
        'strict-serializable',
      );
    expect(check(['1:ax1', '2:rx'])).toMatchObject({
      valid: 'unknown',
      strongest: ['strong-session-serializable'],
      anomalies: [],
      unknownReasons: {
        'strong-snapshot-isolation': 'no-real-time',
        'strict-serializable': 'no-real-time',
      },
    });
    expect(check(['1:ax1', '1:rx'])).toMatchObject({
      valid: false,
      anomalies: [{ name: 'G-single-process' }],
    });
  },
);

test('transactions from merged logs are identified by file and line', () => {
  const merged = (text: string): TransactionHistory => ({
    ...buildHistory(parseConcurrent(text), 'lists'),
    fileOf: (transaction) => `client-${transaction}.edn`,
  });
  expect(judge(merged('!ax1 | rx1')).anomalies[0]?.transactions).toEqual([
    'client-1.edn:2, process 101: r x [1]',
    'client-0.edn:1, process 100: append x 1 (aborted)',
  ]);
  expect(findRepeatedWrite(merged('ax1 | ax1'))).toEqual({
    kind: 'repeated-value',
    file: 'client-1.edn',
    line: 2,
    message: expect.stringContaining('1 is appended to x again, as in client-0.edn:1'),
  });
});
