import { expect, test } from 'vitest';
import { DEFAULT_LEVELS, type Level, LEVELS } from '../levels.ts';
import { judgeIsolation } from '../result.ts';
import { checkAgainstBruteForce, checkAndVerifyCycles } from '../testing/cross-check.ts';
import {
  buildHistory,
  parseTransactionShorthand,
  STORED_OBJECT_TYPES,
} from '../testing/small-history.ts';
import { verifyCycle } from '../verify-cycle.ts';

const parse = (text: string) => parseTransactionShorthand(text.split(' | '));

/** Each history breaks the level with the anomaly, and satisfies the weaker level. */
const CASES: readonly (readonly [anomaly: string, broken: Level, kept: Level, text: string])[] = [
  ['G1c-process', 'strong-session-read-committed', 'serializable', '1:rx1 | 1:ax1'],
  ['non-monotonic-read', 'monotonic-atomic-view', 'read-committed', 'ax1 ay1 | rx1 ry'],
  ['non-monotonic-read', 'monotonic-atomic-view', 'read-committed', 'ax1 | rx1 rx'],
  ['internal', 'monotonic-atomic-view', 'read-committed', 'ax1 rx'],
  ['internal', 'read-atomic', 'monotonic-atomic-view', 'ax1 | rx rx1'],
  ['fractured-read', 'read-atomic', 'monotonic-atomic-view', 'ax1 ay1 | ry rx1'],
  ['fractured-read', 'read-atomic', 'serializable', '1:ax1 | 1:rx'],
  ['fractured-read', 'read-atomic', 'monotonic-atomic-view', 'ax1 ay1 | ax2 ay2 | rx1 ry1,2'],
  ['causality-violation', 'causal', 'read-atomic', 'ax1 | rx1 ay1 | ry1 rx'],
  ['causality-violation', 'causal', 'read-atomic', 'ax1 | 1:rx1 | 1:rx'],
  ['causality-violation', 'causal', 'read-atomic', '1:ax1 | 1:ax2 | rx1,2 ay1 | rx1 ry1'],
  ['lost-update', 'snapshot-isolation', 'causal', 'rx ax1 | rx ax2'],
];

test.each(CASES)('%s breaks %s but not %s: %s', (name, broken, kept, text) => {
  for (const objects of STORED_OBJECT_TYPES) {
    const { anomalies, levels } = checkAgainstBruteForce(parse(text), objects, {}, 'causal');
    expect([levels[broken], levels[kept]], objects).toEqual([false, true]);
    expect(anomalies.find((one) => one.name === name)?.refutes, objects).toContain(broken);
  }
});

test('a check reports the optional levels and their names only if one of them is requested', () => {
  const history = buildHistory(parse('ax1 ay1 | rx1 ry'), 'registers');
  expect(judgeIsolation(history, 'read-committed')).toMatchObject({
    strongest: ['read-committed'],
    anomalies: [{ name: 'G-single', breaks: ['snapshot-isolation', 'repeatable-read'] }],
  });
  const levelsOf = (level: Level) =>
    Object.keys((judgeIsolation(history, level) as { levels: object }).levels);
  expect(levelsOf('serializable')).toEqual(DEFAULT_LEVELS);
  expect(levelsOf('causal')).toEqual(LEVELS);
});

test.each(STORED_OBJECT_TYPES)('%s: the verifier rejects a wrong order of reads', (objects) => {
  const { anomalies } = checkAndVerifyCycles(parse('ax1 ay1 | rx1 ry'), objects, {}, 'causal');
  const cycle = anomalies[0]?.cycle ?? [];
  expect(cycle[0]).toMatchObject({ followsRead: true });
  expect(verifyCycle(buildHistory(parse('ax1 ay1 | ry rx1'), objects), cycle)).toBe(cycle[0]);
});

test.each(STORED_OBJECT_TYPES)('%s: causal order is followed through 200 sessions', (objects) => {
  // Each session writes again at its end, so no two sessions share a chain.
  const relay = Array.from({ length: 200 }, (_, i) => i).flatMap((i) => [
    {
      process: i,
      steps: [['r', `k${i}`, i === 0 ? [] : [1]] as const, ['append', `k${i + 1}`, 1] as const],
    },
    { process: i, steps: [['append', `own${i}`, 1] as const] },
  ]);
  const check = (seen: readonly number[]) => {
    const last = {
      process: 200,
      steps: [['r', 'k200', [1]] as const, ['r', 'k77', seen] as const],
    };
    // The lost update keeps a stronger level from proving causal consistency.
    const lost = parse('300:rx ax1 | 301:rx ax2');
    const all = [...relay, last, ...lost].map(({ process, steps }, i) => ({
      process,
      steps,
      outcome: 'ok' as const,
      invoke: 2 * i,
      complete: 2 * i + 1,
    }));
    return checkAndVerifyCycles(all, objects, {}, 'causal').levels;
  };
  expect(check([1])).toMatchObject({ causal: true });
  expect(check([])).toMatchObject({ causal: false, 'read-atomic': true });
});
