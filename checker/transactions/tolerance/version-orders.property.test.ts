import { expect, test } from 'vitest';
import { propertyTestRuns } from '../../testing/runs.ts';
import type { Level } from '../levels.ts';
import { judgeIsolation } from '../result.ts';
import { listCyclesByOrder } from '../testing/adya-graph.ts';
import { seededIntGenerator } from '../testing/draw-history.ts';
import {
  buildHistory,
  parseTransactionShorthand,
  type SmallMicroOp,
  type SmallTransaction,
  STORED_OBJECT_TYPES,
  toJsonLines,
} from '../testing/small-history.ts';

/** Each level with the names of the cycles that it permits. */
const PERMITTED_CYCLES: readonly (readonly [Level, RegExp])[] = [
  ['snapshot-isolation', /G2|process|realtime/],
  ['serializable', /process|realtime/],
  ['strong-session-snapshot-isolation', /G2|realtime/],
  ['strong-session-serializable', /realtime/],
  ['strict-serializable', /^$/],
];

/** Generates three to five transactions whose only anomalies are cycles and lost updates. */
function generateHistory(below: (limit: number) => number): readonly SmallTransaction[] {
  const steps = Array.from({ length: 3 + below(3) }, (): SmallMicroOp[] => []);
  for (const key of ['x', 'y', 'z'].slice(below(3))) {
    const writers = [...steps.keys()].filter(() => below(2) === 0).slice(-3);
    if (below(6) === 0) writers.reverse();
    for (const [txn, own] of steps.entries()) {
      const at = writers.indexOf(txn);
      const visible = at < 0 ? writers.filter((writer) => writer <= txn + 1).length : at;
      if (below(2) === 0)
        own.push(['r', key, writers.slice(0, below(2) ? visible : below(visible + 1))]);
      if (at >= 0) own.push(['append', key, txn]);
      if (at >= 0 && below(4) === 0) own.push(['r', key, writers.slice(0, at + 1)]);
    }
  }
  return steps
    .map((own, i): SmallTransaction => {
      const isSlow = below(3) === 0;
      const [process, complete] = isSlow ? [10 + i, 20 + i] : [below(2), 2 * i + 1];
      return { process, steps: own, outcome: 'ok', invoke: 2 * i, complete };
    })
    .filter((one) => one.steps.length > 0);
}

test.each(STORED_OBJECT_TYPES)(
  "%s: a verdict with tolerated cycles agrees with Adya's graph",
  (objects) => {
    const counts = { true: 0, false: 0, unknown: 0 };
    for (let seed = 0; seed < propertyTestRuns(15_000, 25); seed++) {
      const below = seededIntGenerator(seed);
      const small = generateHistory(below);
      const orders = listCyclesByOrder(small, objects);
      const [level, permitted] = PERMITTED_CYCLES[seed % PERMITTED_CYCLES.length] as [
        Level,
        RegExp,
      ];
      const plausible = orders.filter(({ followsReads }) => followsReads);
      const present = [...(plausible[below(plausible.length)]?.names ?? [])].filter(
        (name) => !permitted.test(name),
      );
      if (present.length === 0) continue;
      const allow = ['lost-update', ...present.toSpliced(below(2 * present.length), 1)];
      const passing = orders.filter(({ names }) =>
        [...names].every((name) => permitted.test(name) || allow.includes(name)),
      );
      const result = judgeIsolation(buildHistory(small, objects), level, { allow });
      if ('message' in result) throw new Error(result.message);
      const label = `seed ${seed}: ${level} except for ${allow.join()}\n${toJsonLines(small, objects)}`;
      // Gong need not find an order in which a write precedes a version that its transaction read.
      const mustPass = passing.some(({ followsReads }) => followsReads);
      expect([mustPass, passing.length > 0], label).toContain(result.valid === true);
      expect(
        result.anomalies.some(({ isAllowed }) => !isAllowed),
        label,
      ).toBe(result.valid === false);
      counts[`${result.valid}`]++;
    }
    expect(Math.min(counts.true, counts.false)).toBeGreaterThan(10 + 5 * counts.unknown);
  },
);

test.each([
  // The first transaction overwrote nil itself, so it has no anti-dependency on the third.
  ['registers', 'G-single-process', '1:ry wy5 | 2:ry5 wy6 | 3:ry6 wy7 | 3:ry'],
  // The read of an own append is no anti-dependency on the next append.
  ['lists', 'G-single', 'ax1 rx1 ay1 | ry ax2 | rx1,2'],
] as const)('%s: a tolerated %s is not reported as a G2-item too', (objects, name, text) => {
  const history = buildHistory(parseTransactionShorthand(text.split(' | ')), objects);
  const result = judgeIsolation(history, 'strong-session-serializable', { allow: [name] });
  if ('message' in result) throw new Error(result.message);
  expect(result.valid).toBe(true);
  expect(result.anomalies.filter(({ isTolerated }) => isTolerated)).toMatchObject([{ name }]);
});
