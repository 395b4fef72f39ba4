import { expect, test } from 'vitest';
import { propertyTestRuns } from '../testing/runs.ts';
import { DEFAULT_LEVELS } from './levels.ts';
import type { ReportedAnomaly } from './assess.ts';
import { judgeIsolation } from './result.ts';
import { generateRandomCase } from './testing/cross-check.ts';
import { simulateDatabase } from './testing/database.ts';
import { verifyAnomalyStatements, STATEMENT_TEMPLATES } from './testing/fact-check.ts';
import {
  buildHistory,
  toJsonLines,
  STORED_OBJECT_TYPES,
  type StoredObjectType,
  type InitialStateAndTiming,
  parseTransactionShorthand,
  type SmallMicroOp,
  type SmallTransaction,
} from './testing/small-history.ts';

interface Case {
  readonly small: readonly SmallTransaction[];
  readonly setting: InitialStateAndTiming;
}

const parseConcurrent = (text: string) =>
  parseTransactionShorthand(text.split(' | '), { isConcurrent: true });

function findAnomalies(
  { small, setting }: Case,
  objects: StoredObjectType,
  seed = 8,
): readonly ReportedAnomaly[] {
  const level = DEFAULT_LEVELS[seed % DEFAULT_LEVELS.length] ?? 'serializable';
  const result = judgeIsolation(buildHistory(small, objects, setting), level);
  if ('message' in result) throw new Error(result.message);
  return result.anomalies;
}

/** Renames the key x to 1, which is also a value. */
function withNumberKey({ small, setting }: Case): Case {
  const rename = (step: SmallMicroOp): SmallMicroOp =>
    step[1] === 'x' ? (step.with(1, '1') as unknown as SmallMicroOp) : step;
  return {
    small: small.map((txn) => ({ ...txn, steps: txn.steps.map(rename) })),
    setting: { ...setting, initial: { ...setting.initial, 1: setting.initial?.['x'] ?? [] } },
  };
}

function drawAnyCase(seed: number): Case {
  if (seed % 40 !== 1)
    return seed % 7 === 0 ? withNumberKey(generateRandomCase(seed)) : generateRandomCase(seed);
  const level = DEFAULT_LEVELS[Math.floor(seed / 40) % DEFAULT_LEVELS.length] ?? 'serializable';
  return { small: simulateDatabase(level, { seed, transactions: 60 }), setting: {} };
}

/** Returns histories whose proofs are too long to describe in full, which are rare at random. */
function longProofs(): readonly Case[] {
  const keys = 'abcdefghijklmn'.split('');
  const chain = keys.slice(1).map((key, i) => `r${keys[i]}1 w${key}1`);
  const nested = keys.map((key, i) => `rz${i + 1} w${key}2 wz${i + 2}`);
  return [
    ['wx1 wa1', ...chain, 'rn1 wx2 wy1', 'rx1 ry1'],
    ['wa1 wz1', ...chain, 'rn1 wy1', ...nested.slice(0, -1), 'rz14 wn2 wv1', 'ry1 rv1 rn1'],
  ].map((texts) => ({ small: parseConcurrent(texts.join(' | ')), setting: {} }));
}

test('every statement in an anomaly explanation is true, and every form of statement is covered', () => {
  const seen = new Set<string>();
  const check = (drawn: Case, objects: StoredObjectType, seed: number): void => {
    for (const anomaly of findAnomalies(drawn, objects, seed)) {
      try {
        for (const form of verifyAnomalyStatements(anomaly, drawn.small, objects, drawn.setting))
          seen.add(form);
      } catch (cause) {
        const history = `${JSON.stringify(drawn.setting)}\n${toJsonLines(drawn.small, objects)}`;
        throw new Error(`seed ${seed}: ${JSON.stringify(anomaly)}\n${history}`, { cause });
      }
    }
  };
  for (let seed = 0; seed < propertyTestRuns(16_000); seed++) {
    const drawn = drawAnyCase(seed);
    for (const objects of STORED_OBJECT_TYPES) check(drawn, objects, seed);
  }
  for (const drawn of longProofs()) check(drawn, 'registers', 4);
  expect(STATEMENT_TEMPLATES.filter((form) => !seen.has(form))).toEqual([]);
});

test('the verifier of anomaly explanations rejects false and unknown statements', () => {
  const small = parseConcurrent('rx ay1 | ry ax1');
  const [anomaly] = findAnomalies({ small, setting: {} }, 'lists') as [ReportedAnomaly];
  const check = (change: Partial<ReportedAnomaly>) => () =>
    verifyAnomalyStatements({ ...anomaly, ...change }, small, 'lists', {});
  const [, second = ''] = anomaly.sentences;
  expect(check({})).not.toThrow();
  expect(check({ sentences: ['T1 read x before T2 appended 2 to it', second] })).toThrow(
    'is false',
  );
  expect(check({ sentences: ['T1 missed T2', second] })).toThrow('unknown form');
  expect(check({ lines: [1, 1] })).toThrow('two names');
});

test.each([
  [
    "a later read that misses the transaction's own append",
    'ax4 | ax5 rx4,5 rx4',
    ['T1 appended 5 to x and then read [4], which does not end with 5'],
  ],
  [
    'a read with both appends of a transaction in the wrong order',
    'ax4 ax5 | rx5,4',
    ['T1 appended 4 to x and then 5 to x, but reads show them in the opposite order'],
  ],
  [
    'two incompatible reads of one transaction',
    'ax4 | ax5 | rx4 rx5',
    ['T1 read x as [5] and also as [4]: neither is a prefix of the other (element 1 is 5 and 4)'],
  ],
  [
    'a duplicate element in a numeric key',
    'a77 | r77,7',
    ['T1 read 7 in key 7 twice, although it was appended only once'],
  ],
  [
    'a cycle on numeric keys',
    'r1 a21 | r2 a12',
    ['T1 read key 1 before T2 appended 2 to it', 'T2 read key 2 before T1 appended 1 to it'],
  ],
])('the isolation checker explains %s', (_, text, expected) => {
  const anomalies = findAnomalies({ small: parseConcurrent(text), setting: {} }, 'lists');
  expect(anomalies.flatMap((anomaly) => anomaly.sentences)).toEqual(expected);
});

test('unread appends with no valid order are explained by the cycle that each order creates', () => {
  const small = parseConcurrent('ra ak5 ab1 | rb ak6 aa1');
  expect(findAnomalies({ small, setting: {} }, 'lists')[0]).toMatchObject({
    name: 'no-append-order',
    breaks: ['snapshot-isolation'],
    sentences: [
      'T1 read b before T2 appended 1 to it',
      'T2 appended 5 to k before T1 appended 6 to it',
    ],
    reasons: [
      'no transaction read 5 or 6 in k. If 6 was appended first, this cycle arises instead: ' +
        'T2 read a before T1 appended 1 to it; T1 appended 6 to k before T2 appended 5 to it',
    ],
  });
});
