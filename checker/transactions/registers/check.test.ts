import { expect, test } from 'vitest';
import { defined } from '../../assert.ts';
import type { Step } from '../anomaly.ts';
import { checkTransactions } from '../check.ts';
import { checkAgainstBruteForce, checkAndVerifyCycles } from '../testing/cross-check.ts';
import { generateSerialHistory } from '../testing/draw-history.ts';
import {
  buildHistory,
  parseAndCheckHistory,
  toJsonLines,
  STORED_OBJECT_TYPES,
  parseTransactionShorthand,
} from '../testing/small-history.ts';
import { verifyCycle } from '../verify-cycle.ts';

const parseConcurrent = (texts: string) =>
  parseTransactionShorthand(texts.split(' | '), { isConcurrent: true });

test.each(STORED_OBJECT_TYPES)(
  '%s: the isolation checker names each anomaly that read committed allows',
  (objects) => {
    const lostUpdate = 'ra aa1 | ra aa2 | ra1,2';
    const readSkew = 'ab1 ac1 | ab2 ac2 | rb1 rc1,2';
    const writeSkew = 'rd ae1 | re ad1';
    const longFork = 'af1 | ag1 | rf1 rg | rg1 rf';
    const verdict = checkAndVerifyCycles(
      parseConcurrent([lostUpdate, readSkew, writeSkew, longFork].join(' | ')),
      objects,
    );
    expect(verdict.strongest).toEqual(['read-committed']);
    expect(verdict.anomalies.map(({ name, knownAs = name }) => knownAs)).toEqual([
      'lost-update',
      'read skew',
      'long fork',
      'write skew',
    ]);
  },
);

test.each([
  ['!wx1 | rx1 wx2', ['G1a', 'dirty-update']],
  ['rx1 wx1', ['internal']],
  ['?wx1 wy1 | rx ry', []],
  ['?wx1 wy1 | rx1 ry', ['G-single']],
])('the register history %s has the anomalies %j', (texts, names) => {
  expect(
    checkAgainstBruteForce(parseConcurrent(texts), 'registers').anomalies.map(({ name }) => name),
  ).toEqual(names);
});

test.each([
  ['a transaction that reads its own later write', 'wx1 rx2 wx2', 'internal', ['read-uncommitted']],
  ["two transactions that overwrite each other's values", 'wa5 rb6 wb7 | wb6 ra5 wa8', 'G0', []],
  ['alternating writes to one key', 'rx1 wx2 | wx1 rx2 wx3', 'G0', []],
  ['an overwrite of the first of two values read', 'wa1 rb1 rb2 wb3 | wb1 ra1 wa2 | wb2', 'G0', []],
  [
    "two transactions that write and then read each other's values",
    'wa5 wb7 rb6 | wb6 wa8 ra5',
    'G1c',
    ['read-uncommitted'],
  ],
])('the register checker classifies %s', (_, texts, name, strongest) => {
  const verdict = checkAgainstBruteForce(parseConcurrent(texts), 'registers');
  expect([verdict.anomalies[0]?.name, verdict.strongest]).toEqual([name, strongest]);
});

test('a stale read of a blind write is reported with the justification of the write order that the verifier needs', () => {
  const { history, verdict } = parseAndCheckHistory(
    toJsonLines(parseTransactionShorthand(['wx1', 'wx2', 'rx1']), 'registers'),
  );
  expect(verdict.anomalies).toMatchObject([
    {
      name: 'G-single-realtime',
      sentences: ['T1 read x as 1 before T2 wrote 2 to it', 'T2 ended before T1 began'],
      reasons: [expect.stringMatching(/^1 was written to x before 2, .*T3 ended before T2 began/)],
    },
  ]);
  const [missed, ended] = defined(verdict.anomalies[0]?.cycle, 'a cycle') as [Step, Step];
  expect(verifyCycle(history, [missed, ended])).toBeUndefined();
  const bare = { ...missed, otherwise: undefined };
  for (const otherwise of [undefined, [], [ended], [bare, ended]]) {
    const forged = { ...missed, otherwise };
    expect(verifyCycle(history, [forged, ended])).toBe(forged);
  }
});

test('a read skew over blind writes is reported as read skew although their order is unknown', () => {
  const [worst] = checkAgainstBruteForce(
    parseTransactionShorthand(['wx1 wy1', 'wx2 wy2', 'rx1 ry2']),
    'registers',
  ).anomalies;
  expect(worst).toMatchObject({ name: 'G-single', knownAs: 'read skew' });
});

test('the write-order search refutes a history although each pair of writes could be ordered on its own', () => {
  // Both readers of x have seen both writers of y, and vice versa.
  const writers = 'wx1 wa1 | wx2 wb1 | wy1 wc1 | wy2 wd1';
  const readers = 'rx1 rc1 rd1 | rx2 rc1 rd1 | ry1 ra1 rb1 | ry2 ra1';
  expect(
    checkAndVerifyCycles(parseConcurrent(`${writers} | ${readers}`), 'registers').strongest,
  ).toEqual(['strict-serializable']);
  expect(
    checkAndVerifyCycles(parseConcurrent(`${writers} | ${readers} rb1`), 'registers').strongest,
  ).toEqual(['read-committed']);
});

test('a long register history with blind writes and crashes is decided, and is unknown without a budget', () => {
  const run = generateSerialHistory(1, { transactions: 20_000, processes: 30, keys: 5 });
  const { history, verdict } = parseAndCheckHistory(toJsonLines(run, 'registers'));
  expect(verdict.strongest).toEqual(['strict-serializable']);
  expect(checkTransactions(history, { isOver: () => true })).toMatchObject({
    anomalies: [],
    levels: {
      'read-committed': true,
      'repeatable-read': undefined,
      'strict-serializable': undefined,
    },
  });
});

test('the search for examples ends quickly if the known edges have a cycle', () => {
  const history = buildHistory(
    parseConcurrent('rz rx | wy1 ry1 | rz wz2 wx3 | wy4 rz6 rx wz5 | rz2 wz6 ry').map((one, i) => ({
      ...one,
      complete: i === 3 ? 10 : one.complete,
    })),
    'registers',
  );
  let slices = 0;
  const verdict = checkTransactions(history, { isOver: () => ++slices > 2 });
  expect(verdict).toMatchObject({ levels: { serializable: false } });
  expect(slices).toBe(0);
});
