import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { defined } from '../../assert.ts';
import { buildWriteShortage } from '../../evidence/write-shortage.ts';
import { pair } from '../../history/pairing.ts';
import type { Json, Operation } from '../../history/history.ts';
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

    test('the write-counting check fails at the same operation as an exhaustive choice of points', () => {
      let found = 0;
      fc.assert(
        fc.property(shapes(model, 5, 24), (shape) => {
          const operations = generateCorruptedHistory(shape);
          const table = Table.of(operations);
          const rank = find(table, model)?.rank;
          const at = rank === undefined ? undefined : (table.events[rank] as number) >>> 1;
          expect(at).toBe(findShortageByDefinition(operations));
          if (at !== undefined) found++;
        }),
        { numRuns: 1_000 },
      );
      expect(found).toBeGreaterThan(80);
    });

    test('a shortage has disjoint intervals, and lists all writes that overlap them, which are too few', () => {
      const known = defined(MODELS.get(model), 'a model');
      const sizes = new Set<number>();
      fc.assert(
        fc.property(shapes(model, 10, 80), (shape) => {
          const operations = generateCorruptedHistory({ ...shape, damages: 8 * shape.damages });
          const table = Table.of(operations);
          const { shortage: rows, conflict = [] } = find(table, model) ?? {};
          if (rows === undefined) return;
          const { value, observations, writes } = buildWriteShortage(table, known, rows);
          let end = -Infinity;
          for (const { separator, observer } of observations) {
            expect([observer.outcome, requires(observer)]).toEqual(['ok', value]);
            const made = separator && makes(separator);
            const before = made === undefined ? ((separator && requires(separator)) ?? null) : made;
            expect(before).not.toBe(value);
            expect(separator?.return ?? -1).toBeLessThan(observer.invoke);
            expect(separator?.invoke ?? -1).toBeGreaterThan(end);
            end = observer.return;
          }
          const overlapping = operations.filter(
            (one) =>
              makes(one) === value &&
              observations.some(
                ({ separator, observer }) =>
                  one.invoke < observer.return && one.return > (separator?.invoke ?? -1),
              ),
          );
          expect(writes).toEqual(overlapping);
          expect(writes).toHaveLength(observations.length - 1);
          sizes.add(observations.length);
          // Unrelated observers would make the search for a counterexample much slower.
          const related = rows.flatMap(({ row, separator }) => [row, separator]);
          const others = conflict.filter((row) => !related.includes(row));
          expect(others.filter((row) => makes(table.operation(row)) !== value)).toEqual([]);
        }),
        { numRuns: 2_000 },
      );
      expect(sizes.size).toBeGreaterThan(1);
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

/** Returns the index of the first operation for which no choice of points suffices. */
function findShortageByDefinition(operations: readonly Operation[]): number | undefined {
  const byReturn = operations
    .filter((each) => each.outcome === 'ok' && requires(each) !== undefined)
    .toSorted((a, b) => a.return - b.return);
  const separatorInvocation = (operation: Operation): number =>
    Math.max(
      -2,
      ...operations
        .filter((x) => x.return < operation.invoke)
        .filter(
          (x) => makes(x) !== undefined || ![undefined, requires(operation)].includes(requires(x)),
        )
        .map(({ invoke }) => invoke),
    );
  /** Tries every unused mutation for the first operation without a point, as late as possible. */
  const hasPoints = (
    left: readonly Operation[],
    point: number,
    unused: readonly Operation[],
  ): boolean => {
    const [next, ...rest] = left;
    if (next === undefined) return true;
    const since = separatorInvocation(next);
    if (point > since) return hasPoints(rest, point, unused);
    return unused.some(
      (one) =>
        one.invoke < next.return &&
        one.return > since &&
        hasPoints(
          rest,
          Math.min(one.return, next.return),
          unused.filter((other) => other !== one),
        ),
    );
  };
  const failed = byReturn.find((operation) => {
    const value = requires(operation);
    const needing = byReturn.filter((x) => requires(x) === value && x.return <= operation.return);
    return !hasPoints(
      needing,
      value === null ? -1 : -2,
      operations.filter((x) => makes(x) === value),
    );
  });
  return failed && operations.indexOf(failed);
}
