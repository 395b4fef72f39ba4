import { expect, test } from 'vitest';
import type { Level } from './levels.ts';
import {
  parseAndCheckHistory,
  toJsonLines,
  parseTransactionShorthand,
} from './testing/small-history.ts';
import { verifyCycle } from './verify-cycle.ts';

interface Case {
  readonly name: string;
  /** Concurrent transactions of different processes, in the notation of `parseTransactionShorthand`. */
  readonly transactions: readonly string[];
  readonly anomalies: readonly string[];
  readonly strongest: readonly Level[];
}

// These cases come from Elle's tests (list_append_test.clj).
const CASES: readonly Case[] = [
  {
    name: 'two transactions that append to two keys in opposite orders',
    transactions: ['ax1 ay1', 'ax2 ay2', 'rx1,2 ry2,1'],
    anomalies: ['G0'],
    strongest: [],
  },
  {
    name: 'a read of an aborted append',
    transactions: ['!ax1', 'rx1'],
    anomalies: ['G1a'],
    strongest: ['read-uncommitted'],
  },
  {
    name: 'a committed append after an aborted one',
    transactions: ['!ax1', 'ax2', 'rx1,2'],
    anomalies: ['G1a', 'dirty-update'],
    strongest: ['read-uncommitted'],
  },
  {
    name: 'a read of an intermediate state',
    transactions: ['ax1 ax2', 'rx1'],
    anomalies: ['G1b', 'G-single'],
    strongest: ['read-uncommitted'],
  },
  {
    name: "two transactions that see each other's appends",
    transactions: ['ax1 ry1', 'ax2 ay1', 'rx1,2 ry1'],
    anomalies: ['G1c'],
    strongest: ['read-uncommitted'],
  },
  {
    name: 'read skew',
    transactions: ['ax1 ay1', 'ax2 ry', 'rx1,2'],
    anomalies: ['G-single'],
    strongest: ['read-committed'],
  },
  {
    name: 'write skew, which snapshot isolation allows',
    transactions: ['ax1 ry', 'ay1 rx'],
    anomalies: ['G2-item'],
    strongest: ['strong-snapshot-isolation'],
  },
  {
    name: 'a long fork, in which two readers see two appends in opposite orders',
    transactions: ['ax1', 'rx1 ry', 'ay1', 'ry1 rx'],
    anomalies: ['G-nonadjacent'],
    strongest: ['read-committed'],
  },
  {
    name: 'a cycle with three anti-dependencies, two of them adjacent',
    transactions: ['rx1 ry', 'ay1 rz', 'az1 at1', 'rt1 ru', 'au1 ax1'],
    anomalies: ['G2-item'],
    strongest: ['strong-snapshot-isolation'],
  },
  {
    name: 'a lost update whose result is never read',
    transactions: ['ax1', 'rx1 ax2', 'rx1 ax3'],
    anomalies: ['lost-update', 'G2-item'],
    strongest: ['read-committed'],
  },
  {
    name: 'a transaction that reads a list and then appends twice',
    transactions: ['rx ax1 ax2', 'rx1,2'],
    anomalies: [],
    strongest: ['strict-serializable'],
  },
  {
    name: 'a transaction that misses its own append',
    transactions: ['ax1', 'ax2 rx1', 'rx1,2'],
    anomalies: ['internal'],
    strongest: ['read-committed'],
  },
  {
    name: 'a transaction that reads its own later append',
    transactions: ['rx1 ax1'],
    anomalies: ['internal'],
    strongest: ['read-uncommitted'],
  },
  {
    name: 'a future read after a milder internal anomaly',
    transactions: ['ay1 ry', 'rx1 ax1'],
    anomalies: ['internal'],
    strongest: ['read-uncommitted'],
  },
  {
    name: 'appends in opposite orders, where one writer may have aborted',
    transactions: ['ax1 ay1', '?ax2 ay2', 'rx1,2 ry2,1'],
    anomalies: ['G0'],
    strongest: ['read-uncommitted'],
  },
  {
    name: 'committed appends in opposite orders, with a crashed append between them',
    transactions: ['ax1 ay1', '?ax2', 'ax3 ay3', 'rx1,2,3 ry3,1'],
    anomalies: ['G0'],
    strongest: [],
  },
  {
    name: 'reads that differ only in an append that may have aborted',
    transactions: ['?ax1', 'ax2', 'rx1,2', 'rx2'],
    anomalies: ['incompatible-order'],
    strongest: ['read-uncommitted'],
  },
  {
    name: 'two reads with incompatible orders',
    transactions: ['ax1', 'ax2', 'ax3', 'rx1,3', 'rx1,2,3'],
    anomalies: ['incompatible-order'],
    strongest: [],
  },
  {
    name: 'a read with a duplicate element',
    transactions: ['ax1', 'ax2', 'rx1,2,1'],
    anomalies: ['duplicate-elements'],
    strongest: [],
  },
  {
    name: 'a read of a value that was never appended',
    transactions: ['ax1', 'rx1,7'],
    anomalies: ['unwritten-element'],
    strongest: [],
  },
  {
    name: 'unread appends, which must follow the appends that were read',
    transactions: ['ax1 ay1', 'ax2 ay2', 'ax3 ay3', 'rx1,2', 'ry2'],
    anomalies: ['G0', 'G-single'],
    strongest: [],
  },
  {
    name: 'a crashed transaction whose appends are never read',
    transactions: ['?ax1 ay1', 'rx ry'],
    anomalies: [],
    strongest: ['strict-serializable'],
  },
  {
    name: 'a partially visible crashed transaction',
    transactions: ['?ax1 ay1', 'rx1 ry'],
    anomalies: ['G-single'],
    strongest: ['read-committed'],
  },
];

test.each(CASES)(
  'the isolation checker finds the expected anomalies for $name',
  ({ transactions, anomalies, strongest }) => {
    const text = toJsonLines(parseTransactionShorthand(transactions, { isConcurrent: true }));
    const { history, verdict } = parseAndCheckHistory(text);
    expect(verdict.anomalies.map(({ name }) => name)).toEqual(anomalies);
    expect(verdict.strongest).toEqual(strongest);
    for (const { cycle = [] } of verdict.anomalies) {
      expect(verifyCycle(history, cycle)).toBeUndefined();
    }
  },
);

test('a stale read violates strict serializability but not serializability', () => {
  const { verdict } = parseAndCheckHistory(
    toJsonLines(parseTransactionShorthand(['ax1', 'ax2', 'rx1', 'rx1,2'])),
  );
  expect(verdict.strongest).toEqual(['strong-session-serializable']);
  expect(verdict.anomalies).toEqual([
    expect.objectContaining({
      name: 'G-single-realtime',
      sentences: ['T1 read x before T2 appended 2 to it', 'T2 ended before T1 began'],
    }),
  ]);
});

// Elle once missed both anomalies: https://github.com/jepsen-io/elle/issues/21 and 17.
test.each([
  {
    name: 'G1c-process',
    transactions: [
      { process: 1, text: 'rx1 ay1' },
      { process: 2, text: 'ry1' },
      { process: 2, text: 'ax1' },
    ],
  },
  {
    name: 'G-nonadjacent-process',
    transactions: [
      { process: 0, text: 'rx rz1' },
      { process: 1, text: 'ax1' },
      { process: 1, text: 'rz' },
      { process: 2, text: 'az1' },
    ],
  },
])('the isolation checker detects the session anomaly $name', ({ name, transactions }) => {
  const plain = parseTransactionShorthand(transactions.map(({ text }) => text));
  const small = plain.map((each, i) => ({ ...each, process: transactions[i]?.process ?? 0 }));
  const { verdict } = parseAndCheckHistory(toJsonLines(small));
  expect(verdict.anomalies.map((each) => each.name)).toContain(name);
  expect(verdict.levels).toMatchObject({
    serializable: true,
    'strong-session-snapshot-isolation': false,
  });
});

test('the cycle verifier rejects edges that the history does not support', () => {
  const text = toJsonLines(parseTransactionShorthand(['ax1 ry', 'ay1 rx'], { isConcurrent: true }));
  const { history, verdict } = parseAndCheckHistory(text);
  const [first, second] = verdict.anomalies[0]?.cycle ?? [];
  if (first === undefined || second === undefined)
    throw new Error('expected a cycle with two edges');
  expect(verifyCycle(history, [first, second])).toBeUndefined();
  expect(verifyCycle(history, [first])).toBe(first);
  const { from, to } = first;
  const ended = { type: 'real-time', from, to } as const;
  expect(verifyCycle(history, [ended, second])).toBe(ended);
  const seen = { type: 'write-read', from, to, key: 0, before: 1 } as const;
  expect(verifyCycle(history, [seen, second])).toBe(seen);
});

test('a key with 20,000 unread appends is checked without a quadratic blowup', () => {
  const appends = Array.from({ length: 20_000 }, (_, i) => `ax${i + 1}`);
  const { verdict } = parseAndCheckHistory(
    toJsonLines(parseTransactionShorthand(['rx', ...appends], { isConcurrent: true })),
  );
  expect(verdict.strongest).toEqual(['strict-serializable']);
});

test('session order continues across a crashed transaction of the same process', () => {
  const small = parseTransactionShorthand(['ax1', '?ay1', 'rx ry1']).map((each) => ({
    ...each,
    process: 1,
  }));
  expect(parseAndCheckHistory(toJsonLines(small)).verdict.strongest).toEqual(['serializable']);
});
