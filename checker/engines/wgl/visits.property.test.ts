import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { defined } from '../../assert.ts';
import { pair, type Json, type Operation } from '../../history/history.ts';
import { MODELS } from '../../models/index.ts';
import { Table } from '../../history/table.ts';
import { isLinearizableByBruteForce } from '../../testing/brute-force.ts';
import {
  generateRegisterHistory,
  mulberry32,
  type GenerateOptions,
} from '../../testing/generate.ts';
import { propertyTestRuns } from '../../testing/runs.ts';
import { compileSearchProblem, collectRowEffects } from './problem.ts';
import { findWriteShortage, type RefutedPrefix } from './visits.ts';
import { WglSearch } from './wgl.ts';

interface HistoryShape extends GenerateOptions {
  readonly damages: number;
}

const shapes = (
  model: HistoryShape['model'],
  min: number,
  max: number,
): fc.Arbitrary<HistoryShape> =>
  fc.record({
    model: fc.constant(model),
    seed: fc.integer({ min: 0, max: 1_000_000_000 }),
    operations: fc.integer({ min, max }),
    processes: fc.integer({ min: 2, max: 5 }),
    crashRate: fc.constantFrom(0, 0.1, 0.4),
    values: fc.constantFrom(2, 3, 6),
    readRate: fc.constantFrom(0.3, 0.6),
    isCasObserved: fc.boolean(),
    damages: fc.integer({ min: 0, max: 3 }),
  });

/** Generates the history of a correct register, then corrupts some read results. */
function generateCorruptedHistory({ damages, ...options }: HistoryShape): readonly Operation[] {
  const result = pair(generateRegisterHistory(options));
  if (!result.ok) throw new Error(result.error.message);
  const operations = [...result.history.operations];
  const random = mulberry32(options.seed);
  for (let i = 0; i < damages; i++) {
    const at = Math.floor(random() * operations.length);
    const chosen = operations[at];
    if (chosen?.outcome !== 'ok' || !['read', 'get'].includes(chosen.f)) continue;
    const value: Json = Math.floor(random() * (options.values ?? 1)) || null;
    operations[at] = { ...chosen, output: value };
  }
  return operations;
}

function find(table: Table, model: HistoryShape['model']): RefutedPrefix | undefined {
  const { initial, ...rest } = defined(MODELS.get(model), 'a model');
  const overwrites = defined(
    collectRowEffects(table, { initial, ...rest }),
    'the effects of register operations',
  );
  return findWriteShortage(table, overwrites, table.columns.values.id(initial));
}

/** Returns the prefix that ends with a completion. Operations that complete later are pending. */
function takePrefix(table: Table, rank: number): readonly Operation[] {
  const end = table.operation((table.events[rank] as number) >>> 1).return;
  return table
    .operations()
    .filter(({ invoke }) => invoke < end)
    .flatMap((each): Operation[] => {
      if (each.return <= end) return [each];
      if (!each.applied || each.f === 'read' || each.f === 'get') return [];
      return [{ ...each, outcome: 'info', output: null, return: Infinity }];
    });
}

describe.each(['register', 'cas-register', 'kv'] as const)(
  'the write-counting check on a %s',
  (model) => {
    test('the write-counting check refutes only histories that brute force also rejects', () => {
      const seen = { valid: 0, refuted: 0, missed: 0, byCrashed: 0, conflicts: 0 };
      fc.assert(
        fc.property(shapes(model, 4, 16), (shape) => {
          const operations = generateCorruptedHistory(shape);
          const table = Table.of(operations);
          const found = find(table, model);
          const judged = found === undefined ? operations : takePrefix(table, found.rank);
          const isLinearizable = isLinearizableByBruteForce(judged);
          expect(found !== undefined && isLinearizable).toBe(false);
          const conflict = found?.conflict;
          expect(
            conflict !== undefined && isLinearizableByBruteForce(weakenOthers(table, conflict)),
          ).toBe(false);
          if (conflict !== undefined && conflict.length > 2) seen.conflicts++;
          if (isLinearizable) seen.valid++;
          else if (found === undefined) seen.missed++;
          else {
            seen.refuted++;
            if (judged.some((each) => each.outcome === 'info')) seen.byCrashed++;
          }
        }),
        { numRuns: propertyTestRuns(8_000) },
      );
      expect(seen.valid).toBeGreaterThan(propertyTestRuns(2_000));
      expect(seen.refuted).toBeGreaterThan(propertyTestRuns(800));
      expect(seen.byCrashed).toBeGreaterThan(propertyTestRuns(200));
      expect(seen.conflicts).toBeGreaterThan(propertyTestRuns(20));
      // The check is incomplete, but it misses few illegal histories of this size.
      expect(seen.missed).toBeLessThan(seen.refuted);
    });

    test('the write-counting check fails at the same operation as a quadratic reference implementation', () => {
      let found = 0;
      fc.assert(
        fc.property(shapes(model, 5, 60), (shape) => {
          const operations = generateCorruptedHistory(shape);
          const table = Table.of(operations);
          const rank = find(table, model)?.rank;
          const at = rank === undefined ? undefined : (table.events[rank] as number) >>> 1;
          expect(at).toBe(findShortageByDefinition(operations));
          if (at !== undefined) found++;
        }),
        { numRuns: 1_000 },
      );
      expect(found).toBeGreaterThan(120);
    });

    test('the write-counting check refutes only longer histories that the general search also rejects', () => {
      const seen = { valid: 0, refuted: 0 };
      const known = defined(MODELS.get(model), 'a model');
      fc.assert(
        fc.property(shapes(model, 20, 80), (shape) => {
          const table = Table.of(generateCorruptedHistory(shape));
          const found = find(table, model);
          const search = new WglSearch(compileSearchProblem(table, known));
          const isLinearizable = search.runSteps(200_000)?.type === 'linearizable';
          expect(found !== undefined && isLinearizable).toBe(false);
          if (isLinearizable) seen.valid++;
          else if (found !== undefined) seen.refuted++;
        }),
        { numRuns: 1_000 },
      );
      expect(seen.valid).toBeGreaterThan(200);
      expect(seen.refuted).toBeGreaterThan(100);
    });
  },
);

/**
 * Makes all outcomes outside `strong` unknown: mutations become optional, and reads are dropped.
 */
function weakenOthers(table: Table, strong: readonly number[]): readonly Operation[] {
  return table.operations().flatMap((each, row): Operation[] => {
    if (strong.includes(row)) return [each];
    if (!each.applied || each.f === 'read' || each.f === 'get') return [];
    return [{ ...each, outcome: 'info', output: null, return: Infinity }];
  });
}

/** Returns the index of the first operation that needs one write too many, from the definition. */
function findShortageByDefinition(operations: readonly Operation[]): number | undefined {
  const makes = ({ f, input, applied }: Operation): Json | undefined => {
    if (f === 'cas') return applied ? ((input as readonly Json[])[1] ?? null) : undefined;
    if (f === 'write' || f === 'put') return input;
    return f === 'delete' && applied ? null : undefined;
  };
  const requires = ({ f, input, output, applied, outcome }: Operation): Json | undefined => {
    if (f === 'cas') return applied ? ((input as readonly Json[])[0] ?? null) : undefined;
    if (f === 'read' || f === 'get') return outcome === 'ok' ? output : undefined;
    return f === 'delete' && !applied ? null : undefined;
  };
  const later = (position: number, value: Json): number =>
    Math.min(
      ...operations
        .filter(({ invoke }) => invoke > position)
        .filter((x) => makes(x) !== undefined || ![undefined, value].includes(requires(x)))
        .map((each) => each.return),
    );
  const lastApart = new Map<Json, { readonly count: number; readonly end: number }>();
  const byReturn = operations
    .filter(({ outcome }) => outcome === 'ok')
    .toSorted((a, b) => a.return - b.return);
  for (const operation of byReturn) {
    const value = requires(operation);
    if (value === undefined) continue;
    const makers = operations.filter(
      (each) => makes(each) === value && each.invoke < operation.return,
    );
    const ends = makers.map((each) => each.return).filter((end) => end < Infinity);
    if (value === null) ends.push(-1);
    if (ends.some((end) => later(end, value) > operation.invoke)) continue;
    const last = lastApart.get(value);
    if (last !== undefined && later(last.end, value) > operation.invoke) continue;
    const count = (last?.count ?? 0) + 1;
    const crashed = makers.filter(({ outcome }) => outcome === 'info').length;
    if (count > crashed) return operations.indexOf(operation);
    lastApart.set(value, { count, end: operation.return });
  }
  return undefined;
}
