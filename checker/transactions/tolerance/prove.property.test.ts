import { expect, test } from 'vitest';
import { propertyTestRuns } from '../../testing/runs.ts';
import type { Level } from '../levels.ts';
import { type IsolationResult, judgeIsolation } from '../result.ts';
import { generateRandomCase, markRandomRanges } from '../testing/cross-check.ts';
import { generateStaleReads } from '../testing/draw-history.ts';
import {
  buildHistory,
  parseTransactionShorthand,
  type SmallTransaction,
  STORED_OBJECT_TYPES,
  type StoredObjectType,
  toJsonLines,
} from '../testing/small-history.ts';

function judge(
  small: readonly SmallTransaction[],
  objects: StoredObjectType,
  level: Level,
  allow: readonly string[] = [],
): IsolationResult {
  const result = judgeIsolation(buildHistory(small, objects), level, { allow });
  if ('message' in result) throw new Error(result.message);
  return result;
}

const withSuffixes = (name: string) => [name, `${name}-process`, `${name}-realtime`];
const REAL_TIME_CYCLES = ['G0', 'G1c', 'G-single', 'G-nonadjacent', 'G2-item'].map(
  (name) => `${name}-realtime`,
);

/** A level with these tolerated anomalies is defined like the weaker level. */
const EQUIVALENCES: readonly (readonly [Level, readonly string[], Level])[] = [
  ['serializable', ['G2-item'], 'snapshot-isolation'],
  ['strict-serializable', withSuffixes('G2-item'), 'strong-snapshot-isolation'],
  ['strict-serializable', REAL_TIME_CYCLES, 'strong-session-serializable'],
  ['strong-session-read-committed', ['G0-process', 'G1c-process'], 'read-committed'],
  ['causal', ['causality-violation'], 'read-atomic'],
];

test.each(STORED_OBJECT_TYPES)(
  '%s: tolerating the anomalies that separate two levels passes exactly at the weaker level',
  (objects) => {
    let tolerated = 0;
    for (let seed = 0; seed < propertyTestRuns(4000, 16); seed++) {
      const drawn = seed % 2 === 0 ? generateRandomCase(3 * seed).small : generateStaleReads(seed);
      const small = seed % 3 === 0 ? markRandomRanges(seed, drawn) : drawn;
      for (const [level, allow, weaker] of EQUIVALENCES) {
        const { valid, levels } = judge(small, objects, level, allow);
        expect(valid === true, `${level}\n${toJsonLines(small, objects)}`).toBe(levels[weaker]);
        tolerated += Number(valid === true && levels[level] === false);
      }
    }
    expect(tolerated).toBeGreaterThan(20);
  },
);

const READ_SKEW = 'ax1 ay1 | rx1 ry';
const WRITE_SKEW = 'ru av1 | rv au1';

test.each([
  [true, 'snapshot-isolation', 'G-single', READ_SKEW],
  [true, 'strict-serializable', 'G2-item', WRITE_SKEW],
  [true, 'serializable', 'G1a', '!ax1 | rx1'],
  [true, 'snapshot-isolation', 'internal', 'ax1 rx'],
  [true, 'snapshot-isolation', 'lost-update,G-single', 'rx ax1 | rx ax2'],
  [true, 'read-atomic', 'fractured-read', 'ax1 ay1 | ry rx1'],
  [true, 'serializable', 'G0', 'ax1 | rx1'],
  [false, 'serializable', 'G-single', `${READ_SKEW} | ${WRITE_SKEW}`],
  [false, 'serializable', 'G1a', `!ax1 | rx1 | ${WRITE_SKEW}`],
  [false, 'read-atomic', 'fractured-read', READ_SKEW],
  // The write skew shares its anti-dependency with the read skew, so the first search skips it.
  [false, 'serializable', 'G-single', 'ax1 ay1 rz | rx1 ry aw1 | rw az1'],
  ['unknown', 'causal', 'fractured-read', 'ax1 ay1 | ry rx1'],
  [true, 'repeatable-read', 'G-single', `${READ_SKEW} | Ru av1 | Rv au1`],
  [false, 'repeatable-read', 'G-single', `ax1 ay1 | Rx1 Ry | ${WRITE_SKEW}`],
  [false, 'serializable', 'G-single', `${READ_SKEW} | Ru av1 | Rv au1`],
  [false, 'snapshot-isolation', 'G-single', 'ax1 | Rx Rx1'],
  [true, 'snapshot-isolation', 'G-single,phantom,lost-update', 'ax1 | Rx Rx1'],
] as const)('valid is %s at %s with %s tolerated: %s', (valid, level, allow, text) => {
  const small = parseTransactionShorthand(text.split(' | '), { isConcurrent: true });
  for (const objects of STORED_OBJECT_TYPES) {
    const result = judge(small, objects, level, allow.split(','));
    expect(result.valid, objects).toBe(valid);
    expect(result.anomalies.some(({ isAllowed }) => !isAllowed)).toBe(valid === false);
  }
});

test('a tolerated anomaly that leaves a list unordered proves nothing about the other kinds', () => {
  const small = parseTransactionShorthand(['ax1', 'ax2', 'rx1,2', 'rx2,1']);
  expect(judge(small, 'lists', 'read-committed', ['incompatible-order'])).toMatchObject({
    valid: 'unknown',
    unproven: expect.arrayContaining(['G0', 'G1c']),
    anomalies: [{ name: 'incompatible-order', isAllowed: true, isTolerated: true }],
  });
});

test.each([
  // Each order of the first two writes has a cycle, and only one of the two is tolerated.
  ['unknown', 'strict-serializable', 'G-single-realtime', 'wx1 | rx wx2 | rx2 wx3'],
  [true, 'serializable', 'G-single', 'wx1 ry | rx wx2 | rx2 wy3'],
  ['unknown', 'serializable', 'G1b', 'wx1 wx2 | rx2 wx3 wy4 | ry4 rx1'],
  [false, 'serializable', 'internal', 'wx1 wy2 | ry2 wx3 rx'],
  ['unknown', 'snapshot-isolation', 'internal,G-single', 'wx1 | rx rx1 wx2 | rx wx3'],
  ['unknown', 'causal', 'G1a', '!wx1 | 5:rx1 | 5:wx1'],
] as const)(
  'on registers, valid is %s at %s with %s tolerated: %s',
  (valid, level, allow, text) => {
    const small = parseTransactionShorthand(text.split(' | '));
    const result = judge(small, 'registers', level, allow.split(','));
    expect(result.valid).toBe(valid);
    expect(result.anomalies.some(({ isAllowed }) => !isAllowed)).toBe(valid === false);
  },
);

test.each(STORED_OBJECT_TYPES)('%s: a tolerated G1a does not hide a dirty update', (objects) => {
  const small = parseTransactionShorthand(['!ax1', 'rx1 ax2']);
  expect(judge(small, objects, 'read-committed', ['G1a'])).toMatchObject({
    valid: false,
    anomalies: [{ name: 'dirty-update', isAllowed: false }, { name: 'G1a' }],
  });
});
