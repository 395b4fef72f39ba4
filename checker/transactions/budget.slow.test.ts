import { expect, test } from 'vitest';
import type { TransactionHistory } from './history.ts';
import { type Level, DEFAULT_LEVELS } from './levels.ts';
import { judgeIsolationInSlices, type IsolationOptions, type IsolationResult } from './result.ts';
import { WorkMeter, runTask } from './task.ts';
import { simulateDatabase } from './testing/database.ts';
import { generateSerialHistory, seededIntGenerator } from './testing/draw-history.ts';
import {
  buildHistory,
  STORED_OBJECT_TYPES,
  parseTransactionShorthand,
  type SmallMicroOp,
  type SmallTransaction,
} from './testing/small-history.ts';

/** Runs a check whose budget ends after `slicesMax` slices. */
function decide(
  history: TransactionHistory,
  level: Level,
  { slicesMax = Infinity, ...options }: IsolationOptions & { readonly slicesMax?: number } = {},
): IsolationResult & { readonly slices: number } {
  let slices = 0;
  const task = judgeIsolationInSlices(history, level, {
    ...options,
    isOver: () => slices >= slicesMax,
  });
  for (; ; slices++) {
    const step = task.next();
    if (step.done !== true) continue;
    if ('message' in step.value) throw new Error(step.value.message);
    return { ...step.value, slices };
  }
}

function range<T>(length: number, make: (index: number) => T): T[] {
  return Array.from({ length }, (_, i) => make(i));
}

function concurrent(all: readonly (readonly SmallMicroOp[])[]): readonly SmallTransaction[] {
  return all.map((steps, i) => ({
    process: i,
    steps,
    outcome: 'ok',
    invoke: i,
    complete: all.length + i,
  }));
}

/** Builds a cycle in which each transaction misses the append of the next one. */
function ring(length: number): readonly SmallTransaction[] {
  return concurrent(
    range(length, (i) => [
      ['append', `k${i}`, 1],
      ['r', `k${(i + 1) % length}`, []],
    ]),
  );
}

test.each(STORED_OBJECT_TYPES)(
  '%s: the isolation checker decides a small history even if the budget has already ended',
  (objects) => {
    const history = buildHistory(parseTransactionShorthand(['ax1', 'ax2', 'rx1']), objects);
    const result = decide(history, 'strict-serializable', { slicesMax: 0 });
    expect(result).toMatchObject({ valid: false, strongest: ['strong-session-serializable'] });
    expect(result.unknownReasons).toBeUndefined();
  },
);

test.each(STORED_OBJECT_TYPES)(
  '%s: a cancelled isolation check ends promptly and reports only proven verdicts',
  (objects) => {
    const aborted = parseTransactionShorthand(['!az1', 'rz1']).map((txn) => ({
      ...txn,
      process: txn.process + 1e6,
      invoke: txn.invoke - 10,
      complete: txn.complete - 10,
    }));
    const history = buildHistory([...aborted, ...ring(40_000)], objects);
    const full = decide(history, 'serializable');
    const verdicts = new Set<string>();
    for (let slicesMax = 0; slicesMax < full.slices; slicesMax += 25) {
      const { levels, slices, unknownReasons } = decide(history, 'serializable', { slicesMax });
      // The search and the replay of cycles each get a fixed number of further slices.
      expect(slices - slicesMax).toBeLessThanOrEqual(50);
      for (const level of DEFAULT_LEVELS) {
        expect([full.levels[level], 'unknown']).toContain(levels[level]);
        expect(unknownReasons?.[level]).toBe(levels[level] === 'unknown' ? 'stopped' : undefined);
      }
      verdicts.add(`${levels['read-uncommitted']} ${levels['read-committed']}`);
    }
    expect(verdicts).toEqual(new Set(['unknown false', 'true false']));
  },
);

test('the requested isolation level is decided before other levels use up the budget', () => {
  const load = { seed: 1, transactions: 6000, processes: 30, keys: 300, tail: 1 };
  const run = simulateDatabase('snapshot-isolation', load).map((txn, i) => ({
    ...txn,
    process: i,
  }));
  const history = buildHistory(run, 'registers');
  const { valid, levels } = decide(history, 'snapshot-isolation', { slicesMax: 30 });
  expect(valid).toBe(true);
  expect(levels['strict-serializable']).toBe(false);
});

test('an easy proof of a stronger isolation level decides a requested level that is hard to prove', () => {
  const run = generateSerialHistory(1, { transactions: 10_000, processes: 60, keys: 5 });
  const result = decide(buildHistory(run, 'registers'), 'serializable', { slicesMax: 60 });
  expect(result).toMatchObject({ valid: true, strongest: ['strict-serializable'] });
  expect(result.slices).toBeLessThan(60);
});

test('an isolation level is unknown if its search needs more than memoryBytesMax', () => {
  const run = generateSerialHistory(1, { transactions: 2000, processes: 30, keys: 5 });
  const history = buildHistory(run, 'registers');
  expect(decide(history, 'serializable', { memoryBytesMax: 2 ** 24 }).valid).toBe(true);
  expect(decide(history, 'serializable', { memoryBytesMax: 2 ** 12 })).toMatchObject({
    valid: 'unknown',
    strongest: ['read-committed'],
    unknownReasons: { serializable: 'memory', 'repeatable-read': 'memory' },
  });
});

test.each([
  ['many keys', (side: number, i: number): SmallMicroOp => ['append', `${side}-${i}`, 1]],
  ['one key', (side: number, i: number): SmallMicroOp => ['append', `${side}-29999`, i]],
])(
  'checking two transactions with 30,000 appends to %s takes linear work and yields regularly',
  (_, append) => {
    const sides = range(2, (side): readonly SmallMicroOp[] => [
      ...range(30_000, (i) => append(side, i)),
      ['r', `${1 - side}-29999`, []],
    ]);
    for (const objects of STORED_OBJECT_TYPES) {
      const { anomalies, slices } = decide(
        buildHistory(concurrent(sides), objects),
        'serializable',
      );
      expect(anomalies).toMatchObject([{ knownAs: 'write skew' }]);
      expect(slices).toBeGreaterThan(5);
      expect(slices).toBeLessThan(100);
    }
  },
);

test('an anomaly whose proof chains 4,000 write orders has a short description', () => {
  const depth = 4000;
  const write = (key: string, value: number): SmallMicroOp => ['append', key, value];
  const read = (key: string): SmallMicroOp => ['r', key, [1]];
  // The second write to each key follows the first, so it also follows the reader of the first.
  const firsts = range(depth + 1, (i) => [write(`k${i}`, 1), read(`k${i - 1}`)]);
  const seconds = range(depth, (i) => [
    read(`link${i}`),
    write(`k${i}`, 2),
    write(`link${i + 1}`, 1),
  ]);
  firsts[0] = [write('k0', 1), write('link0', 1)];
  firsts[depth]?.push(read(`link${depth}`));
  const result = decide(
    buildHistory(concurrent([...firsts, ...seconds]), 'registers'),
    'serializable',
  );
  expect(result.anomalies).toMatchObject([{ name: 'G-single' }]);
  expect(JSON.stringify(result).length).toBeLessThan(10_000);
});

test('the description of a very long dependency cycle omits its middle edges', () => {
  const [anomaly] = decide(buildHistory(ring(5000), 'lists'), 'serializable').anomalies;
  expect(anomaly).toMatchObject({ name: 'G2-item', omittedEdges: 4800 });
  expect([anomaly?.edges.length, anomaly?.sentences.length]).toEqual([200, 200]);
  expect(anomaly?.sentences.at(-1)).toMatch(/before T1 appended/);
});

test('the incremental merge sort is stable across its sorted runs', () => {
  const below = seededIntGenerator(1);
  const items = range(70_000, (index) => ({ index, rank: below(1000) }));
  const byRank = (a: { rank: number }, b: { rank: number }): number => a.rank - b.rank;
  const sorted = runTask(new WorkMeter().sort(items, byRank));
  expect(sorted.map(({ index }) => index)).toEqual(
    items.toSorted(byRank).map(({ index }) => index),
  );
});
