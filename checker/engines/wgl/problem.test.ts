import { expect, test } from 'vitest';
import type { Json, Operation } from '../../history/history.ts';
import { casRegister } from '../../models/register.ts';
import { Table } from '../../history/table.ts';
import { compileSearchProblem } from './problem.ts';

/** Builds a sequential history of completed operations. */
function sequence(of: readonly (readonly [f: string, input: Json, output: Json])[]): Operation[] {
  return of.map(([f, input, output], i) => ({
    id: 2 * i,
    process: 0,
    f,
    key: undefined,
    input,
    output,
    outcome: 'ok',
    applied: true,
    invoke: 2 * i,
    return: 2 * i + 1,
    invokeTime: 2 * i,
    returnTime: 2 * i + 1,
    node: undefined,
    servedBy: undefined,
  }));
}

test('the search treats operations as interchangeable only if their effects are equal, even with 300,000 values', () => {
  const values = 300_000;
  const reads = Array.from({ length: values }, (_, i) => ['read', null, i] as const);
  const last = values - 1;
  const cas = Array.from({ length: 16 }, (_, i) => ['cas', [last, last - 100 + i], null] as const);
  const problem = compileSearchProblem(Table.of(sequence([...reads, ...cas, ...cas])), casRegister);
  const classes = [...problem.classOf.subarray(values)];
  expect(new Set(classes).size).toBe(cas.length);
  expect(classes.slice(0, cas.length)).toEqual(classes.slice(cas.length));
  expect(problem.classes).toBe(values + cas.length);
});
