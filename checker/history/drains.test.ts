import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkKey } from '../check.ts';
import { withoutDrains, type Undrained } from './drains.ts';
import { pair } from './pairing.ts';
import type { HistoryEvent, Json, Operation } from './history.ts';
import { queue, unorderedQueue } from '../models/queue.ts';
import type { Model } from '../models/model.ts';
import { columnsOf, Table } from './table.ts';
import { mulberry32 } from '../testing/generate.ts';
import { propertyTestRuns } from '../testing/runs.ts';

const BUDGET = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 2 ** 30 };

type EventRow = readonly [process: number, type: HistoryEvent['type'], f: string, value?: Json];

function operationsOf(rows: readonly EventRow[]): readonly Operation[] {
  const paired = pair(
    rows.map(([process, type, f, value = null], index) => {
      return { index, time: index * 1e6, process, type, f, value };
    }),
  );
  if (!paired.ok) throw new Error(paired.error.message);
  return paired.history.operations;
}

function expand(rows: readonly EventRow[]): Undrained {
  const found = withoutDrains(columnsOf(operationsOf(rows)), rows.length);
  if (found?.type !== 'undrained') throw new Error('expected the history to have drains');
  return found;
}

const verdictOf = (rows: readonly EventRow[], model: Model) =>
  checkKey(new Table(expand(rows).columns), model, BUDGET);

const put = (value: Json, process = 0): readonly EventRow[] => [
  [process, 'invoke', 'enqueue', value],
  [process, 'ok', 'enqueue', value],
];
const drained = (value: Json, process = 0): readonly EventRow[] => [
  [process, 'invoke', 'drain'],
  [process, 'ok', 'drain', value],
];

test('a drain becomes sequential dequeues, the last of which finds the queue empty', () => {
  const { columns, startOf, crowded } = expand([
    ...put(1),
    ...put(2),
    ...drained([2, 1]),
    ...put(3),
  ]);
  const rows = new Table(columns).operations().map(({ f, input, output, invoke, return: end }) => {
    return [f, input ?? output, invoke, end];
  });
  expect(rows).toEqual([
    ['enqueue', 1, 0, 1],
    ['enqueue', 2, 2, 3],
    ['dequeue', 2, 4, 5],
    ['dequeue', 1, 6, 7],
    ['dequeue', null, 8, 9],
    ['enqueue', 3, 10, 11],
  ]);
  expect(columns.functions).toEqual(['enqueue', 'dequeue']);
  expect([...startOf]).toEqual([0, 1, 2, 3, 4, 9, 10, 11, 12]);
  expect(crowded).toBe(0);
});

test('a drain in a different order is valid for an unordered queue but not for a FIFO queue', () => {
  const history = [...put(1), ...put(2), ...drained([2, 1])];
  expect(verdictOf(history, unorderedQueue).valid).toBe(true);
  expect(verdictOf(history, queue).valid).toBe(false);
  expect(verdictOf([...put(1), ...put(2), ...drained([1, 2])], queue).valid).toBe(true);
});

test.each<readonly [string, readonly EventRow[], Json]>([
  ['leaves behind', [...put(1), ...put(2), ...drained([2])], null],
  ['removes twice', [...put(1), ...drained([1]), ...drained([1], 1)], 1],
  ['invents', [...put(1), ...drained([1, 5])], 5],
])('an element that a drain %s is a violation', (_, history, output) => {
  const verdict = verdictOf(history, unorderedQueue);
  expect(verdict).toMatchObject({ valid: false, stuck: { operation: { f: 'dequeue', output } } });
});

test('a crashed drain can explain any missing element, but not an invented one', () => {
  const history: readonly EventRow[] = [
    ...put(1),
    [7, 'invoke', 'drain'],
    [7, 'info', 'drain'],
    [8, 'invoke', 'drain'],
    ...put(2),
    ...put(3),
    ...drained([3]),
    ...put(4),
  ];
  for (const model of [queue, unorderedQueue]) {
    expect(verdictOf(history, model).valid).toBe(true);
    expect(verdictOf([...history, ...drained([5])], model).valid).toBe(false);
  }
});

test('a drain that does not return an array is reported with its position', () => {
  const operations = operationsOf([...put(1), ...drained('exhausted')]);
  expect(withoutDrains(columnsOf(operations), 4)).toEqual({
    type: 'malformed',
    position: 2,
    message: 'drain returned "exhausted", expected an array of the dequeued elements',
  });
  expect(withoutDrains(columnsOf(operationsOf(put(1))), 2)).toBeUndefined();
});

/** Simulates clients that concurrently drain a correct queue, one element at a time. */
function simulate(seed: number, isOrdered: boolean): readonly EventRow[] {
  const random = mulberry32(seed);
  const below = (bound: number): number => Math.floor(random() * bound);
  const rows: EventRow[] = [];
  const inside: Json[] = [];
  const clients = [0, 1, 2].map((process) => ({ process, drain: undefined as Json[] | undefined }));
  let next = 0;
  for (let step = 0; step < 60; step++) {
    const client = clients[below(3)] as (typeof clients)[number];
    const { process, drain } = client;
    if (drain === undefined) {
      if (random() < 0.7) {
        inside.push(++next);
        rows.push(...put(next, process));
      } else {
        client.drain = [];
        rows.push([process, 'invoke', 'drain']);
      }
    } else if (random() < 0.1) {
      client.process += 3;
      client.drain = undefined;
      rows.push([process, 'info', 'drain']);
    } else if (inside.length > 0) {
      drain.push(...inside.splice(isOrdered ? 0 : below(inside.length), 1));
    } else {
      client.drain = undefined;
      rows.push([process, 'ok', 'drain', drain]);
    }
  }
  return rows;
}

test('histories of a correct queue are valid with concurrent and crashed drains', () => {
  const met = { drains: 0, crowded: 0 };
  fc.assert(
    fc.property(fc.nat(), fc.boolean(), (seed, isOrdered) => {
      const history = simulate(seed, isOrdered);
      if (!history.some(([, , f]) => f === 'drain')) return;
      met.drains++;
      met.crowded += expand(history).crowded;
      expect(verdictOf(history, isOrdered ? queue : unorderedQueue).valid).toBe(true);
    }),
    { numRuns: propertyTestRuns(2_000) },
  );
  expect(Math.min(met.drains, met.crowded)).toBeGreaterThan(propertyTestRuns(500));
});
