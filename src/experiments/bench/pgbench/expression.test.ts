import { expect, test } from 'vitest';
import { createEvaluator, describeResult } from './testing/evaluate.ts';

// `agreement.system.test.ts` compares drawn expressions with pgbench itself.
test.each([
  ['2 + 3 * 4 - -1', 'int 15'],
  ['2 | 1 & 4', 'int 0'],
  ['1 + ~ 2 + 3', 'int -5'],
  ['not 1 = 2', 'boolean true'],
  ['-7 / 2', 'int -3'],
  ['-6 % 2', 'int 0'],
  ['double(0 * -1)', 'double 0'],
  ['7 / 0', 'error'],
  ['7 % 0', 'error'],
  ['7.0 / 0', 'double Infinity'],
  ['9007199254740991 + 2', 'int 9007199254740993'],
  ['9007199254740993 - 2 = 9007199254740991', 'boolean true'],
  ['3037000499 * 3037000499', 'int 9223372030926249001'],
  ['9223372036854775807 + 1', 'error'],
  ['-9223372036854775808 / -1', 'error'],
  ['1 << 63', 'int -9223372036854775808'],
  ['int(2.5) * 10 + int(3.5)', 'int 24'],
  ['int(-2.5)', 'int -2'],
  ['int(1e19)', 'error'],
  ['1.0 / 3', 'double 0.333333333333333'],
  ['1e15', 'double 1e+15'],
  ['0.00001', 'double 1e-05'],
  ['greatest(3, 2.0)', 'double 3'],
  ['least(1, null)', 'null'],
  ['null and false', 'null'],
  ['false and 1 / 0', 'boolean false'],
  ['5 or 0', 'boolean true'],
  ['1 is true', 'boolean false'],
  ['true + 1', 'error'],
  ['CASE WHEN 0 THEN 1 / 0 WHEN null THEN 2 END', 'null'],
  ['hash(10, 5432)', 'int -5817877081768721676'],
  ['hash_fnv1a(10, 5432)', 'int -7793829335365542153'],
  ['random(2, 1)', 'error'],
  ['random(0, 9223372036854775807)', 'error'],
  ['random_gaussian(1, 10, 1.9)', 'error'],
  ['random_exponential(1, 10, 0)', 'error'],
  ['random_zipfian(1, 10, 1)', 'error'],
  ['random_zipfian(3, 10, 1000)', 'int 3'],
  ['permute(1, 0, 1)', 'error'],
])('%s gives %s', (text, result) => {
  expect(describeResult(text)).toBe(result);
});

test.each([
  ['-0', 'int 0'],
  ['9007199254740993', 'int 9007199254740993'],
  ['1.50', 'double 1.5'],
  ['t', 'boolean true'],
  ['OFF', 'boolean false'],
  ['NULL', 'null'],
  ['', 'error'],
  ['12 monkeys', 'error'],
])('a variable with the text "%s" gives %s', (text, result) => {
  expect(describeResult(':größe', { größe: text })).toBe(result);
});

test.each([1, 2, 3, 16, 17, 1000])('permute has no collisions in a range of %i', (size) => {
  const indexes = Array.from({ length: size }, (_, i) => i);
  const permute = (shift: number): number[] =>
    indexes.map((i) => Number(createEvaluator(`permute(${i + shift}, ${size}, 1)`)()));
  expect(permute(0).toSorted((a, b) => a - b)).toEqual(indexes);
  expect(permute(-size)).toEqual(permute(0));
});

test('the seed selects the permutation', () => {
  const positions = [1, 2, 2 ** 32 + 1].map((seed) => describeResult(`permute(5, 1e9, ${seed})`));
  expect(new Set([...positions, 'int 5']).size).toBe(4);
});

test('permute scatters neighbors over a range of 63 bits', () => {
  const draw = createEvaluator('permute(random(0, 9999), 9223372036854775807, 1) >> 60');
  expect(new Set(Array.from({ length: 200 }, draw))).toEqual(new Set([0, 1, 2, 3, 4, 5, 6, 7]));
});
