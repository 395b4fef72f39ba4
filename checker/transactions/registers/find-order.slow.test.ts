import { expect, test } from 'vitest';
import { IsolationBudget } from '../budget.ts';
import { IsolationFindings } from '../findings.ts';
import { DEFAULT_LEVELS, type Level } from '../levels.ts';
import { shortSearchStepsMax } from '../search/order-writes.ts';
import { runTask, WorkMeter } from '../task.ts';
import { generateSerialHistory, seededIntGenerator } from '../testing/draw-history.ts';
import { buildHistory, type SmallTransaction } from '../testing/small-history.ts';
import { WriteIndex } from '../writes.ts';
import { inferRegisterDependencies } from './check.ts';

/** Searches with the smallest limit that permits all attempts. The search replays its order. */
function satisfies(
  transactions: readonly SmallTransaction[],
  level: Level,
  { isSerializable = true } = {},
) {
  const history = buildHistory(transactions, 'registers');
  const [meter, findings] = [new WorkMeter(), new IsolationFindings(DEFAULT_LEVELS)];
  const context = { history, meter, findings, budget: new IsolationBudget({}) };
  if (!isSerializable)
    findings.add({
      name: 'G2-item',
      refutes: ['repeatable-read'],
      transactions: [],
      sentences: [],
    });
  const writes = runTask(WriteIndex.build(history, meter)) as WriteIndex;
  const { problem, search } = runTask(inferRegisterDependencies(context, writes));
  runTask(search(level, { meter, stepsMax: shortSearchStepsMax(problem) + 1 }));
  return findings.verdict(level);
}

test.each([
  ['serializable', true, 150],
  ['snapshot-isolation', true, 150],
  ['snapshot-isolation', false, 350],
] as const)(
  'a shuffled history without sessions satisfies %s, with a serial estimate: %s',
  (level, isSerializable, keys) => {
    const below = seededIntGenerator(1);
    const serial = generateSerialHistory(1, { transactions: 1500, processes: 1, keys });
    const shuffled = serial.map((one, process) => ({
      ...one,
      process,
      invoke: below(1e6),
      complete: 1e6 + below(1e6),
    }));
    expect(satisfies(shuffled, level, { isSerializable })).toBe(true);
  },
);

test('a history with contended updates and stale read-only transactions is serializable', () => {
  const below = seededIntGenerator(1);
  const serial = generateSerialHistory(1, { transactions: 10_000, processes: 200, keys: 100 });
  const stale = serial.map((one, i) => {
    if (one.steps.some(([type]) => type !== 'r')) return one;
    const lag = below(2000) + 0.1;
    return { ...one, process: 1e6 + i, invoke: one.invoke + lag, complete: one.complete + lag };
  });
  expect(satisfies(stale, 'serializable')).toBe(true);
});
