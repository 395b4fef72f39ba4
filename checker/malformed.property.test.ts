import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { columnsOf, findMalformed, MODELS, type Json, type Operation } from './index.ts';
import { propertyTestRuns } from './testing/runs.ts';

const integer = fc.oneof(fc.nat({ max: 3 }), fc.integer({ min: 0, max: 0x3fff_ffff }));
const value = fc.oneof(
  { weight: 4, arbitrary: integer },
  { weight: 2, arbitrary: fc.constant(null) },
  fc.constantFrom<Json>('a', -1, 1.5, 2 ** 40, true, [], [1], [1, 2], [null, 1], [1, null], {}),
);

function operation(overrides: Partial<Operation>, at: number): Operation {
  const times = { invoke: 2 * at, return: 2 * at + 1, invokeTime: at, returnTime: at };
  const names = { key: 'k', node: undefined, servedBy: undefined };
  const defaults = { f: 'read', input: null, output: null, outcome: 'ok' as const, applied: true };
  const its = { ...defaults, id: 2 * at, process: 0, ...names, ...times, ...overrides };
  return its.outcome === 'info' ? { ...its, return: Infinity, returnTime: Infinity } : its;
}

describe.each([...MODELS.values()])('$name', (model) => {
  const some = fc
    .record({
      f: fc.constantFrom(...model.functions, 'foreign'),
      input: value,
      output: value,
      isCrashed: fc.boolean(),
      applied: fc.boolean(),
    })
    .map(({ isCrashed, ...overrides }): Partial<Operation> =>
      isCrashed ? { ...overrides, outcome: 'info', output: null, applied: true } : overrides,
    );

  test('the model validates all small integers alike', () => {
    fc.assert(
      fc.property(some, integer, (overrides, other) => {
        const isWrong = (each: Partial<Operation>): boolean =>
          model.malformed(operation(each, 0)) !== undefined;
        const isAlike = (each: Json | undefined): boolean =>
          Number.isInteger(each) && Number(each) >= 0 && Number(each) < 2 ** 30;
        const input = isAlike(overrides.input) ? other : (overrides.input ?? null);
        const output = isAlike(overrides.output) ? other : (overrides.output ?? null);
        expect(isWrong({ ...overrides, input, output })).toBe(isWrong(overrides));
      }),
    );
  });

  test('findMalformed finds the same operation in columns as in an array of operations', () => {
    const found = { malformed: 0, none: 0 };
    const wellFormed = some.filter(
      (overrides) => model.malformed(operation(overrides, 0)) === undefined,
    );
    const many = fc.array(fc.oneof({ weight: 20, arbitrary: wellFormed }, some), { maxLength: 20 });
    fc.assert(
      fc.property(many, (overrides) => {
        const operations = overrides.map(operation);
        const wrong = findMalformed(operations, model);
        expect(findMalformed(columnsOf(operations), model)).toEqual(wrong);
        found[wrong === undefined ? 'none' : 'malformed']++;
      }),
      { numRuns: propertyTestRuns(300, 2) },
    );
    // Some models expect only about 30 malformed histories, so the bound must be low.
    expect(found.malformed).toBeGreaterThan(0);
    expect(found.none).toBeGreaterThan(0);
  });
});
