import { expect, test } from 'vitest';
import type { IsolationLevel, Json } from '../../../checker/index.ts';
import { CommittedWrites, type Transaction } from './committed-writes.ts';

function makeTransaction(at: number, step: Json, more: Partial<Transaction> = {}): Transaction {
  const fields = { id: at, key: undefined, node: 'n1', invoke: at, return: at + 1 };
  return { ...fields, input: [step], output: [step], outcome: 'ok', applied: true, ...more };
}

const write = (at: number, value: Json, more?: Partial<Transaction>): Transaction =>
  makeTransaction(at, ['w', 'x', value], more);
const UNKNOWN = { outcome: 'info', return: Infinity } as const;

function findMissed(
  level: IsolationLevel,
  writes: readonly Transaction[],
  values: readonly Json[],
) {
  const log = new CommittedWrites(level);
  for (const one of writes) log.record(one);
  const reads = values.map((value) => makeTransaction(100, ['r', 'x', value]));
  return log.findMissedByAll('x', reads)?.write.value;
}

test.each<[string, readonly Transaction[], readonly Json[], string | undefined]>([
  ['an absent key', [write(0, 1)], [null], '1'],
  ['an overwritten value', [write(0, 1), write(2, 2)], [null, 1], '2'],
  ['the newest value on one node', [write(0, 1), write(2, 2)], [1, 2], undefined],
  ['the value of a concurrent write', [write(0, 1, { return: 3 }), write(2, 2)], [1], undefined],
  ['a value of unknown outcome', [write(0, 1, UNKNOWN), write(2, 2)], [1], undefined],
  ['the value before an abort', [write(0, 1), write(2, 2, { applied: false })], [1], undefined],
  ['a deleted key', [write(0, 1), write(2, null)], [null], undefined],
  ['a value that has recurred', [write(0, 1), write(2, 2), write(4, 1)], [1], undefined],
  ['a value that nobody wrote', [write(0, 1)], [9], undefined],
])(
  'final reads that return %s miss the write of the expected value',
  (_, writes, values, missed) => {
    expect(findMissed('serializable', writes, values)).toBe(missed);
  },
);

test('below snapshot isolation, a later write through another node may lose to an earlier one', () => {
  const writes = [write(0, 1), write(2, 2, { node: 'n2' })];
  expect(findMissed('read-committed', writes, [1])).toBeUndefined();
  expect(findMissed('read-committed', [...writes, write(4, 3)], [1])).toBe('3');
  expect(findMissed('snapshot-isolation', writes, [1])).toBe('2');
});

test('an append of unknown outcome is due once a transaction has read it', () => {
  const log = new CommittedWrites('serializable');
  log.record(makeTransaction(0, ['append', 'x', 1], UNKNOWN));
  const finalReads = [makeTransaction(100, ['r', 'x', []])];
  expect(log.findMissedByAll('x', finalReads)).toBeUndefined();
  log.confirmObserved(makeTransaction(5, ['r', 'x', [1]]));
  expect(log.findMissedByAll('x', finalReads)?.write.value).toBe('1');
});
