import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { groupByKey } from '../history/by-key.ts';
import { checkKey } from '../check.ts';
import { pair } from '../history/pairing.ts';
import type { Json } from '../history/history.ts';
import { columnsOf } from '../history/table.ts';
import { largeHistoryArbitrary, modelNamed } from '../testing/agreement.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { simulateCorruptedHistory, type SimulateOptions } from '../testing/simulate.ts';
import { queueElements, type QueueElements } from './queue-elements.ts';
import { setElements, type SetElements } from './set-elements.ts';

const BUDGET = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 2 ** 30 };
const RUNS = propertyTestRuns(2_000);

/** Makes every inserted element unique. */
function withUniqueValues(options: SimulateOptions): SimulateOptions {
  const others = Object.entries(options).filter(([name]) => name !== 'values');
  return Object.fromEntries(others) as unknown as SimulateOptions;
}

/** Whether the counts include an anomaly that a correct object never shows. */
function hasAnomaly(elements: QueueElements | SetElements): boolean {
  const { lost, unexpected } = elements;
  const more = elements.type === 'queue' ? elements.duplicated : elements.stale;
  return lost.count + unexpected.count + more.count > 0;
}

test.each(['queue', 'unordered-queue', 'set'])(
  '%s: a history with lost, stale, unexpected or duplicated elements is not linearizable',
  (name) => {
    const met = { wrong: 0, right: 0 };
    const options = largeHistoryArbitrary(name).map(withUniqueValues);
    fc.assert(
      fc.property(options, (its) => {
        const operations = simulateCorruptedHistory(its);
        const buildHistory = groupByKey(columnsOf(operations));
        const elements = name === 'set' ? setElements(buildHistory) : queueElements(buildHistory);
        met[hasAnomaly(elements) ? 'wrong' : 'right']++;
        if (!hasAnomaly(elements)) return;
        expect(its.changes).toBeGreaterThan(0);
        expect(checkKey(operations, modelNamed(name), BUDGET).valid).toBe(false);
      }),
      { numRuns: RUNS },
    );
    expect(Math.min(met.wrong, met.right)).toBeGreaterThan(RUNS / 10);
  },
);

/** Builds a sequential history from `[key, f, input, output]`. An undefined output is a crash. */
function buildHistory(...rows: readonly (readonly [string, string, Json, Json | undefined])[]) {
  const paired = pair(
    rows.flatMap(([key, f, input, output], i) => {
      const common = { key, f, process: i };
      const [index, time] = [2 * i, 2e6 * i];
      const end = { ...common, index: index + 1, time: time + 1e6 };
      return [
        { ...common, index, time, type: 'invoke' as const, value: input },
        output === undefined
          ? { ...end, type: 'info' as const, value: null }
          : { ...end, type: 'ok' as const, value: output },
      ];
    }),
  );
  if (!paired.ok) throw new Error(paired.error.message);
  return groupByKey(columnsOf(paired.history.operations));
}

const some = (count: number, ...first: readonly (readonly [string, Json])[]) => ({
  count,
  first: first.map(([key, element]) => ({ key, element })),
});

test('lost, duplicated, recovered and unexpected queue elements are counted per queue', () => {
  const elements = queueElements(
    buildHistory(
      ['a', 'enqueue', 1, 1],
      ['a', 'enqueue', 2, 2],
      ['a', 'enqueue', 3, undefined],
      ['b', 'enqueue', 1, 1],
      ['a', 'dequeue', null, 2],
      ['a', 'dequeue', null, 2],
      ['a', 'dequeue', null, 3],
      ['a', 'dequeue', null, 9],
      ['a', 'dequeue', null, null],
    ),
  );
  expect(elements).toEqual({
    type: 'queue',
    attempted: 4,
    acknowledged: 3,
    lost: some(1, ['a', 1]),
    left: some(1, ['b', 1]),
    duplicated: some(1, ['a', 2]),
    recovered: some(1, ['a', 3]),
    unexpected: some(1, ['a', 9]),
  });
});

test('an element that a crashed dequeue may have removed does not count as lost', () => {
  const history = [
    ['a', 'enqueue', 1, 1],
    ['a', 'dequeue', null, undefined],
    ['a', 'dequeue', null, null],
  ] as const;
  expect(queueElements(buildHistory(...history))).toMatchObject({
    lost: some(0),
    left: some(1, ['a', 1]),
  });
});

test('set elements are classified as stable, stale, lost or never read, with latencies', () => {
  const elements = setElements(
    buildHistory(
      ['a', 'add', 1, 1],
      ['a', 'add', 2, 2],
      ['a', 'add', 3, undefined],
      ['b', 'add', 4, 4],
      ['a', 'read', null, [1]],
      ['a', 'read', null, [1]],
      ['a', 'read', null, [2, 3, 7]],
    ),
  );
  expect(elements).toEqual({
    type: 'set',
    attempted: 4,
    acknowledged: 3,
    // The unexpected element 7 counts as stable too.
    stable: 3,
    stale: some(1, ['a', 2]),
    lost: some(1, ['a', 1]),
    neverRead: some(1, ['b', 4]),
    unexpected: some(1, ['a', 7]),
    // 2 was acknowledged at 3 ms and missed by a read that began at 10 ms.
    stableLatency: { medianNs: 0, p99Ns: 7e6, maxNs: 7e6 },
    // 1 was acknowledged at 1 ms and returned last by a read that began at 10 ms.
    lostLatency: { medianNs: 9e6, p99Ns: 9e6, maxNs: 9e6 },
  });
});
