import { expect, test } from 'vitest';
import {
  columnsOf,
  type IsolationLevel,
  type Json,
  judgeIsolation,
  pair,
  transactionsOf,
} from '../../../checker/index.ts';
import { assert } from '../../lib/assert.ts';
import { UNBOUNDED_SEARCH_LIMITS } from './testing/simulated-run.ts';
import { type Step, buildSequentialHistory } from './testing/steps.ts';
import { FINAL_READ_ROUNDS_MIN } from './convergence.ts';
import { classifyWithLostWrites } from './transactions.ts';

type Access = readonly [word: string, key: string, value: Json];

function txn(...accesses: readonly Access[]): Step {
  const input = accesses.map(([stepType, key, value]) => [
    stepType,
    key,
    stepType === 'r' ? null : value,
  ]);
  return { f: 'txn', input, output: accesses, node: 'n1' };
}

const append = (value: number, key = 'x'): Access => ['append', key, value];
const read = (value: Json, key = 'x'): Access => ['r', key, value];

function classify(level: IsolationLevel, steps: readonly (Step | 'final')[], hasWeakReads = false) {
  const { events, finalReadsNs } = buildSequentialHistory(steps);
  const paired = pair(events);
  assert(paired.ok, 'the events do not pair up into operations');
  const columns = columnsOf(paired.history.operations, paired.history.refused);
  const history = transactionsOf({ columns, lines: undefined });
  assert(!('message' in history), 'the operations are transactions');
  const result = judgeIsolation(history, level);
  assert(!('message' in result), 'no value is written twice');
  const options = { finalReadsNs, hasWeakReads };
  return classifyWithLostWrites(result, columns, options, UNBOUNDED_SEARCH_LIMITS);
}

const classifySteps = (...args: Parameters<typeof classify>) =>
  classify(...args).map(({ kind, count }) => `${count} ${kind}`);

/** A failover undoes the appends 2 and 3 after a transaction has read them. */
const FAILOVER = [
  txn(append(1)),
  txn(append(2)),
  txn(append(3)),
  txn(read([1, 2, 3])),
  txn(append(4)),
];
const WRITE_SKEW = [txn(read([], 'a'), append(1, 'b')), txn(read([], 'b'), append(1, 'a'))];

test('the anomalies that lost transactions cause count as lost writes', () => {
  expect(classifySteps('serializable', [...FAILOVER, 'final', txn(read([1, 4]))], true)).toEqual([
    '2 lost-write',
  ]);
});

test('a lost write does not hide unrelated transaction anomalies', () => {
  const steps = [
    ...FAILOVER,
    ...WRITE_SKEW,
    txn(read([9], 'c')),
    'final' as const,
    txn(read([1, 4])),
  ];
  expect(classifySteps('serializable', steps)).toEqual([
    '2 lost-write',
    '1 value-never-written',
    '1 write-skew',
  ]);
});

test('a single weak final read that misses the last append does not prove a lost write', () => {
  const steps = [txn(append(1)), txn(append(2)), 'final' as const, txn(read([1]))];
  expect(classifySteps('strict-serializable', steps, true)).toEqual(['1 stale-or-lost']);
  expect(classifySteps('strict-serializable', steps)).toEqual(['1 lost-write']);
});

test('an unacknowledged append that was read and that every node then misses is a dirty read', () => {
  const steps = [
    txn(append(1)),
    { ...txn(append(2)), type: 'info' as const },
    txn(read([1, 2])),
    'final' as const,
    txn(read([1])),
  ];
  expect(classifySteps('strict-serializable', steps, true)).toEqual(['1 stale-or-lost']);
  const repeated = Array.from({ length: FINAL_READ_ROUNDS_MIN }, () => txn(read([1])));
  expect(classifySteps('strict-serializable', [...steps, ...repeated], true)).toContain(
    '1 dirty-read',
  );
});

test('weak final reads on two nodes prove a lost write only if they were repeated', () => {
  const round = ['n1', 'n2'].map((node) => ({ ...txn(read([1])), node }));
  const steps = [txn(append(1)), txn(append(2)), 'final' as const, ...round];
  expect(classifySteps('strict-serializable', steps, true)).toEqual(['1 stale-or-lost']);
  const repeated = Array.from({ length: FINAL_READ_ROUNDS_MIN }, () => round).flat();
  expect(classifySteps('strict-serializable', [...steps, ...repeated], true)).toEqual([
    '1 lost-write',
  ]);
});

test('a write to a register is lost if the final read has an older value', () => {
  const steps = [txn(['w', 'x', 1]), txn(['w', 'x', 2]), 'final' as const, txn(read(1))];
  expect(classifySteps('strict-serializable', steps)).toEqual(['1 lost-write']);
});

test.each<[string, readonly Step[]]>([
  ['failed-write-visible', [{ ...txn(append(1)), type: 'fail' }, txn(read([1]))]],
  ['duplicate', [txn(append(1)), txn(read([1, 1]))]],
  ['read-skew', [txn(append(1), append(1, 'y')), txn(read([1]), read([], 'y'))]],
  [
    'long-fork',
    [
      txn(append(1)),
      txn(append(1, 'y')),
      txn(read([1]), read([], 'y')),
      txn(read([]), read([1], 'y')),
    ],
  ],
])('the corresponding isolation anomaly is classified as %s', (kind, steps) => {
  expect(classifySteps('snapshot-isolation', steps)).toEqual([`1 ${kind}`]);
});
