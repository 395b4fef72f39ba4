import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { defined } from '../../assert.ts';
import { verifyWitness } from '../../evidence/verify-witness.ts';
import { kv } from '../../models/kv.ts';
import type { Model } from '../../models/model.ts';
import type { Operation } from '../../history/history.ts';
import { Table } from '../../history/table.ts';
import {
  largeHistoryArbitrary,
  modelNamed,
  weakenOtherOperations,
} from '../../testing/agreement.ts';
import { isLinearizableByBruteForce } from '../../testing/brute-force.ts';
import { mulberry32 } from '../../testing/generate.ts';
import { propertyTestRuns } from '../../testing/runs.ts';
import { simulateCorruptedHistory, type SimulateOptions } from '../../testing/simulate.ts';
import type { Decision } from '../decision.ts';
import { RelaxedSearch } from './relaxed-search.ts';
import { compileSearchProblem, operationsToRows } from './problem.ts';
import { wglEngine } from './search.ts';
import { WglSearch } from './wgl.ts';

/** Generates highly concurrent histories with few reads, which fill the search cache. */
function concurrentHistories(model: string): fc.Arbitrary<SimulateOptions> {
  const isRegister = model !== 'queue' && model !== 'multi-register';
  return fc.record({
    model: fc.constant(model),
    seed: fc.integer({ min: 0, max: 1_000_000_000 }),
    operations: isRegister ? fc.integer({ min: 40, max: 80 }) : fc.integer({ min: 8, max: 14 }),
    processes: isRegister ? fc.integer({ min: 8, max: 12 }) : fc.integer({ min: 4, max: 5 }),
    crashRate: fc.constantFrom(0, 0.05),
    values: fc.constantFrom(3, 4, 5),
    readRate: fc.constantFrom(0.1, 0.3),
    isCasObserved: fc.boolean(),
    hasAppends: fc.constant(false),
    changes: fc.constantFrom(0, 1, 2, 4),
  });
}

const STEPS_MAX = 20_000;

function crashHeavyHistories(model: string, operations: number): fc.Arbitrary<SimulateOptions> {
  return fc.record({
    model: fc.constant(model),
    seed: fc.integer({ min: 0, max: 1_000_000_000 }),
    operations: fc.integer({ min: 6, max: operations }),
    processes: fc.integer({ min: 2, max: 5 }),
    crashRate: fc.constantFrom(0.1, 0.2, 0.4),
    values: fc.constantFrom(2, 3, 4),
    readRate: fc.constantFrom(0.3, 0.5, 0.7),
    isCasObserved: fc.boolean(),
    hasAppends: fc.constant(false),
    changes: fc.constantFrom(0, 1, 2, 4),
  });
}

/**
 * Makes some reads return the value of a crashed write, possibly more often than it was written.
 */
function readCrashedValues(operations: readonly Operation[], seed: number): readonly Operation[] {
  const random = mulberry32(seed);
  const pick = <T>(all: readonly T[]): T | undefined => all[Math.floor(random() * all.length)];
  const made = operations
    .filter((each) => each.outcome === 'info')
    .flatMap(({ f, input }) => (f === 'write' || f === 'put' ? [input] : []));
  const value = pick(made);
  if (value === undefined) return operations;
  const chance = pick([0, 0.2, 0.5]) ?? 0;
  return operations.map((each) =>
    (each.f === 'read' || each.f === 'get') && each.outcome === 'ok' && random() < chance
      ? { ...each, output: value }
      : each,
  );
}

const MODELS = ['register', 'cas-register', 'kv', 'queue', 'multi-register'] as const;

describe.each(MODELS)('the general search on %s histories', (name) => {
  const model = modelNamed(name);

  test('the search gives the same verdict when it has to evict cached configurations', () => {
    const seen = { valid: 0, invalid: 0, forgotten: 0 };
    fc.assert(
      fc.property(concurrentHistories(name), (options) => {
        const table = Table.of(simulateCorruptedHistory(options));
        const problem = compileSearchProblem(table, model);
        const remembering = new WglSearch(problem).runSteps(STEPS_MAX);
        if (remembering === undefined) return;
        const expected = remembering.type === 'linearizable';
        const search = new WglSearch(compileSearchProblem(table, model), { memoryBytesMax: 0 });
        const result = search.runSteps(STEPS_MAX);
        if (result === undefined) return;
        seen[expected ? 'valid' : 'invalid']++;
        if (search.evictedCount > 0) seen.forgotten++;
        expect(result.type).toBe(expected ? 'linearizable' : 'not-linearizable');
        if (result.type !== 'linearizable') return;
        const witness = operationsToRows(problem, result.order).map((row) => table.id(row));
        expect(verifyWitness(table, model, witness)).toBeUndefined();
      }),
      { numRuns: 1_000 },
    );
    expect(seen.valid).toBeGreaterThan(50);
    expect(seen.invalid).toBeGreaterThan(50);
    expect(seen.forgotten).toBeGreaterThan(4);
  });

  test('an unfinished search has a legal order of all operations that completed before the blocking one', () => {
    let cut = 0;
    fc.assert(
      fc.property(largeHistoryArbitrary(name), fc.nat(60), (options, steps) => {
        const operations = simulateCorruptedHistory(options);
        const table = Table.of(operations);
        const problem = compileSearchProblem(table, model);
        const search = new WglSearch(problem);
        if (search.runSteps(steps)?.type === 'linearizable') return;
        const deepest = search.deepestProgress;
        if (deepest === undefined) return;
        cut++;
        const rank = problem.return[deepest.blocked] as number;
        const prefix = takePrefix(table, rank, (each) => model.isReadOnly(each));
        const ids = operationsToRows(problem, deepest.order).map((row) => table.id(row));
        // The order may also contain pending reads, which are not part of the prefix.
        const known = new Set(prefix.map(({ id }) => id));
        const witness = ids.filter((id) => known.has(id));
        expect(verifyWitness(Table.of(prefix), model, witness)).toBeUndefined();
      }),
      { numRuns: propertyTestRuns(1_000) },
    );
    expect(cut).toBeGreaterThan(propertyTestRuns(200));
  });
});

function decideBySearch(table: Table, model: Model): Decision {
  const limit = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };
  const work = defined(
    wglEngine.prepare(table, model),
    'the general search, which supports every history',
  )(limit);
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

/** Returns the operations completed before `rank` and the mutations pending at that point. */
function takePrefix(
  table: Table,
  rank: number,
  isReadOnly: (operation: Operation) => boolean,
): readonly Operation[] {
  const before = table
    .operations()
    .filter((_, row) => (table.invoke[row] as number) < rank)
    .filter((each, row) => (table.return[row] as number) < rank || !isReadOnly(each));
  return before.map((each) => {
    const row = table.rowOf(each.id);
    return row !== undefined && (table.return[row] as number) < rank
      ? each
      : { ...each, outcome: 'info', output: null, return: Infinity, applied: true };
  });
}

describe.each(['register', 'cas-register', 'kv'] as const)(
  'the relaxed search on %s histories',
  (name) => {
    test('relaxed counting of crashed operations gives the same verdict as exact counting', () => {
      const model = modelNamed(name);
      const seen = { valid: 0, invalid: 0, refined: 0, alone: 0 };
      fc.assert(
        fc.property(
          fc.oneof(crashHeavyHistories(name, 14), crashHeavyHistories(name, 120)),
          (options) => {
            const operations = readCrashedValues(simulateCorruptedHistory(options), options.seed);
            const table = Table.of(operations);
            const problem = compileSearchProblem(table, model);
            if (problem.values === undefined) return;
            const exact = new WglSearch(problem).runSteps(STEPS_MAX);
            if (exact === undefined) return;
            const expected =
              operations.length <= 14
                ? isLinearizableByBruteForce(operations, name)
                : exact.type === 'linearizable';
            const search = new RelaxedSearch(problem, 2 ** 24);
            let result = search.runSteps(1_000);
            while (result === undefined) result = search.runSteps(1_000);
            seen[expected ? 'valid' : 'invalid']++;
            if (search.searchCount > 1) seen.refined++;
            if (search.searchCount > 3) seen.alone++;
            expect(result.type).toBe(expected ? 'linearizable' : 'not-linearizable');
            if (result.type !== 'linearizable') return;
            const witness = operationsToRows(problem, result.order).map((row) => table.id(row));
            expect(verifyWitness(table, model, witness)).toBeUndefined();
          },
        ),
        { numRuns: propertyTestRuns(2_000, 2) },
      );
      expect(seen.valid).toBeGreaterThan(100);
      expect(seen.invalid).toBeGreaterThan(100);
      expect(seen.refined).toBeGreaterThan(10);
      // In a register, all crashed writes of one value are interchangeable, so they are never
      // counted separately.
      expect(seen.alone).toBeGreaterThan(name === 'register' ? -1 : 0);
    });
  },
);

test('the search reports a read of a never-written value as a single-operation conflict', () => {
  let refuted = 0;
  fc.assert(
    fc.property(crashHeavyHistories('cas-register', 14), (drawn) => {
      const model = modelNamed('cas-register');
      const operations = [...simulateCorruptedHistory({ ...drawn, changes: 0 })];
      const at = operations.findIndex((each) => each.f === 'read' && each.outcome === 'ok');
      const read = operations[at];
      if (read === undefined) return;
      operations[at] = { ...read, output: 77 };
      const table = Table.of(operations);
      expect(decideBySearch(table, model)).toMatchObject({
        type: 'not-linearizable',
        conflict: [at],
        byRank: table.return[at],
      });
      const rest = weakenOtherOperations(table, model, (row) => row === at);
      expect(isLinearizableByBruteForce(rest, 'cas-register')).toBe(false);
      refuted++;
    }),
    { numRuns: 200 },
  );
  expect(refuted).toBeGreaterThan(100);
});

test('the search needs few steps to order many concurrent appends', () => {
  const suffixes = Array.from({ length: 12 }, (_, i) => `${i} `);
  const common = { key: undefined, outcome: 'ok', applied: true, node: undefined } as const;
  const times = { invokeTime: 0, returnTime: 0, servedBy: undefined };
  const operations = [
    ...suffixes.map((part, i): Operation => ({
      ...common,
      ...times,
      id: i,
      process: i,
      f: 'append',
      input: part,
      output: part,
      invoke: i,
      return: 20 + i,
    })),
    {
      ...common,
      ...times,
      id: 40,
      process: 0,
      f: 'get',
      input: null,
      output: suffixes.toReversed().join(''),
      invoke: 40,
      return: 41,
    },
  ] satisfies Operation[];
  const search = new WglSearch(compileSearchProblem(Table.of(operations), kv));
  expect(search.runSteps(Infinity)?.type).toBe('linearizable');
  // 12 appends have 479,001,600 orders, but only 4,096 subsets.
  expect(search.visitedConfigurationCount).toBeLessThan(50_000);
});
