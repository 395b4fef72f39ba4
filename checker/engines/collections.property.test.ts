import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { verifyWitness } from '../evidence/verify-witness.ts';
import type { Json, Operation } from '../history/history.ts';
import {
  findEngineDisagreement,
  modelNamed,
  createCoverageCounts,
  smallHistoryArbitrary,
} from '../testing/agreement.ts';
import { isLinearizableByBruteForce } from '../testing/brute-force.ts';
import { simulateCorruptedHistory } from '../testing/simulate.ts';
import { Table } from '../history/table.ts';
import type { Budget } from '../verdict.ts';
import { counterEngine } from './counter.ts';
import type { Decision, Engine } from './decision.ts';
import { listEngine } from './list.ts';
import { setEngine } from './set.ts';
import { propertyTestRuns } from '../testing/runs.ts';

const UNLIMITED: Budget = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };
const RUNS = propertyTestRuns(3_200);

/** Runs one engine. Returns undefined if the engine does not support the history. */
function decide(
  engine: Engine,
  operations: readonly Operation[] | Table,
  model: string,
  budget: Budget = UNLIMITED,
): Decision | undefined {
  const table = operations instanceof Table ? operations : Table.of(operations);
  const steps = engine.prepare(table, modelNamed(model))?.(budget);
  if (steps === undefined) return undefined;
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/**
 * Builds operations from a timeline such as `AaRr`. An upper-case letter is an invocation, and the
 * same letter in lower case is its completion. An operation without a completion has crashed.
 *
 * @param what - the function, argument and result of each letter
 */
function parseTimeline(
  timeline: string,
  what: Readonly<Record<string, readonly [string, Json, Json?]>>,
): readonly Operation[] {
  return Array.from(timeline)
    .filter((letter) => letter in what)
    .map((letter, process): Operation => {
      const [f, input, output] = what[letter] ?? ['', null];
      const invoke = timeline.indexOf(letter);
      const end = timeline.indexOf(letter.toLowerCase());
      const outcome = end < 0 ? 'info' : 'ok';
      const at = end < 0 ? Infinity : end;
      const times = { invoke, return: at, invokeTime: invoke, returnTime: at };
      const given = outcome === 'ok' ? (output ?? input) : null;
      const rest = { key: undefined, applied: true, node: undefined, servedBy: undefined };
      return { id: invoke, process, f, input, output: given, outcome, ...times, ...rest };
    });
}

describe.each(['set', 'append-list', 'counter', 'grow-counter'])('the engine for %s', (model) => {
  test('the engine agrees with brute force on about 12 operations, and its conflicts and failing prefixes are valid', () => {
    const coverage = createCoverageCounts();
    // Each order of the crashed appends gives a different list, so lists get fewer crashes.
    const isOrdered = model === 'append-list';
    const options = fc
      .tuple(smallHistoryArbitrary(model), fc.integer({ min: 8, max: isOrdered ? 10 : 14 }))
      .map(([each, operations]) => ({
        ...each,
        operations,
        processes: each.processes + 1,
        crashRate: (each.crashRate ?? 0) / (isOrdered ? 2 : 1),
      }));
    fc.assert(
      fc.property(options, (each) => {
        expect(findEngineDisagreement(each, coverage, 'brute force')).toBeUndefined();
      }),
      { numRuns: RUNS },
    );
    expect(Math.min(coverage.valid, coverage.invalid)).toBeGreaterThan(RUNS / 5);
    expect(coverage.ranks).toBeGreaterThan(RUNS / 10);
    expect(coverage.conflicts).toBeGreaterThan(model.endsWith('counter') ? -1 : RUNS / 10);
  });
});

test.each<[string, Engine, string, string, Parameters<typeof parseTimeline>[1], string]>([
  [
    'a read that misses an element that was acknowledged earlier',
    setEngine,
    'set',
    'AaBbRr',
    { A: ['add', 1], B: ['add', 2], R: ['read', null, [2]] },
    'AR',
  ],
  [
    'a read of an element whose add was not yet invoked',
    setEngine,
    'set',
    'RrAa',
    { A: ['add', 1], R: ['read', null, [1]] },
    'R',
  ],
  [
    'two reads that each miss an element of the other',
    setEngine,
    'set',
    'ABRSabrs',
    { A: ['add', 1], B: ['add', 2], R: ['read', null, [1]], S: ['read', null, [2]] },
    'RS',
  ],
  [
    'a read that sees the second of two sequential adds but not the first',
    setEngine,
    'set',
    'RAaBbr',
    { A: ['add', 1], B: ['add', 2], R: ['read', null, [2]] },
    'AR',
  ],
  [
    'a read with a duplicate element',
    setEngine,
    'set',
    'AaRr',
    { A: ['add', 1], R: ['read', null, [1, 1]] },
    'R',
  ],
  [
    'two reads with the same elements in different orders',
    listEngine,
    'append-list',
    'ABabRrSs',
    { A: ['append', 1], B: ['append', 2], R: ['read', null, [1, 2]], S: ['read', null, [2, 1]] },
    'RS',
  ],
  [
    'a read that reverses two successive appends',
    listEngine,
    'append-list',
    'RAaBbr',
    { A: ['append', 1], B: ['append', 2], R: ['read', null, [2, 1]] },
    'AR',
  ],
])('the set and list engines reject %s', (_, engine, model, timeline, what, conflict) => {
  const operations = parseTimeline(timeline, what);
  expect(isLinearizableByBruteForce(operations, model)).toBe(false);
  const decision = decide(engine, operations, model);
  const rows = decision?.type === 'not-linearizable' ? (decision.conflict ?? []) : [];
  const letters = rows
    .map((row) => timeline[operations[row]?.invoke ?? -1])
    .toSorted((a = '', b = '') => (a < b ? -1 : 1));
  expect(letters.join('')).toBe(conflict);
});

test('the counter engine rejects reads of 1 both before and after an increment', () => {
  const add = ['add', 1] as const;
  const read = ['read', null, 1] as const;
  const operations = parseTimeline('ABRrCcSsab', { A: add, B: add, C: add, R: read, S: read });
  expect(isLinearizableByBruteForce(operations, 'counter')).toBe(false);
  expect(decide(counterEngine, operations, 'counter')).toMatchObject({ type: 'not-linearizable' });
});

test('the counter engine defers to the general search if adds of different amounts overlap', () => {
  const what = { A: ['add', 1], B: ['add', 2], R: ['read', null, 3] } as const;
  expect(decide(counterEngine, parseTimeline('AaBbRr', what), 'counter')?.type).toBe(
    'linearizable',
  );
  expect(decide(counterEngine, parseTimeline('ABabRr', what), 'counter')).toBeUndefined();
  // A crashed add overlaps every later operation.
  expect(decide(counterEngine, parseTimeline('ABbRr', what), 'counter')).toBeUndefined();
});

test('a set read may see the element of a crashed add, even if a later add of that element completed', () => {
  const add = ['add', 1] as const;
  const operations = parseTimeline('ARrBb', { A: add, B: add, R: ['read', null, [1]] });
  expect(decide(setEngine, operations, 'set')).toMatchObject({ type: 'linearizable' });
});

test.each([
  ['set', setEngine, {}],
  ['set', setEngine, { values: 50 }],
  ['append-list', listEngine, {}],
  ['append-list', listEngine, { values: 3 }],
  ['counter', counterEngine, { values: 2 }],
] as const)(
  'the engine for %s finds a valid order of 20,000 operations (case %#)',
  (model, engine, few) => {
    const size = { operations: 20_000, processes: 10, readRate: 0.002, crashRate: 0.01, ...few };
    const table = Table.of(simulateCorruptedHistory({ seed: 7, model, ...size }));
    const decision = decide(engine, table, model);
    const order = decision?.type === 'linearizable' ? decision.order : new Int32Array(0);
    const ids = order.map((row) => table.id(row));
    expect(verifyWitness(table, modelNamed(model), ids)).toBeUndefined();
  },
);

test.each([
  ['set', setEngine],
  ['append-list', listEngine],
  ['counter', counterEngine],
] as const)('the engine for %s reports whether it ran out of memory or time', (model, engine) => {
  const size = { operations: 36_000, processes: 4, values: model === 'counter' ? 2 : 200_000 };
  const readRate = model === 'counter' ? 0.5 : 0.002;
  const table = Table.of(simulateCorruptedHistory({ seed: 8, model, readRate, ...size }));
  const small = { ...UNLIMITED, memoryBytesMax: 1_000 };
  expect(decide(engine, table, model, small)).toMatchObject({ type: 'unknown', reason: 'memory' });
  const late = { ...UNLIMITED, deadlineNs: 0 };
  expect(decide(engine, table, model, late)).toMatchObject({ type: 'unknown', reason: 'time' });
});
