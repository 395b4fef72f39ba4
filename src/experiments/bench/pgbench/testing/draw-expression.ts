import type { SeededRandomGenerator } from '../../../../lib/prng.ts';

/** The variables that drawn expressions use. */
export const DRAWN_VARIABLES: Readonly<Record<string, string>> = {
  small: '-7',
  large: '4611686018427387905',
  real: '2.5',
  flag: 'on',
  nothing: 'null',
  default_seed: '5432',
};

const BOUNDARIES = [31n, 32n, 53n, 62n].flatMap((bits) => [2n ** bits - 1n, 2n ** bits + 1n]);
const NUMBERS = [...BOUNDARIES, 2n ** 63n - 1n, 0, 0.5, 1.5, '2.', '.25', '1e3', '7E-6', '3e17'];
const CONSTANTS = [...NUMBERS, 'pi()', 'NULL', ':small', ':large', ':real', ':nothing'];

/** Each `N` stands for a number, and each `B` for a condition. */
const NUMBER_FORMS = [
  ...['+', '-', '*', '/', '%', '|', '#', '&', '<<', '>>'].map((operator) => `N ${operator} N`),
  ...['', 'abs', 'int', 'double', 'sqrt', 'hash'].map((name) => `${name}(N)`),
  ...['mod', 'hash_murmur2', 'hash_fnv1a', 'least'].map((name) => `${name}(N, N)`),
  'N + N * N - N',
  'greatest(N, N, N)',
  '- N',
  '+ N',
  '~ N',
  'case when B then N else N end',
  'case when N then N when B then N end',
];
/** Libraries differ in the last bit of these, which a further operation such as `%` would amplify. */
const INEXACT_FORMS = ['ln(N)', 'exp(N)', 'pow(N, N)', 'power(N, N)'];
const CONDITION_FORMS = [
  ...['=', '<>', '!=', '<', '<=', '>', '>='].map((operator) => `N ${operator} N`),
  ...['is null', 'is not null', 'isnull', 'notnull'].map((test) => `N ${test}`),
  ...['is true', 'is not true', 'is false', 'is not false'].map((test) => `B ${test}`),
  'B and B',
  'B or B',
  'B or B and B',
  'not B',
  '(B)',
];

/** Draws an expression without random functions. Few have parentheses, so precedence matters. */
export function drawExpression(random: SeededRandomGenerator): string {
  const expand = (forms: readonly string[], depth: number): string =>
    random.pick(forms).replaceAll(/[NB]/g, (kind) => draw(kind, random.integer(0, depth - 1)));
  const draw = (kind: string, depth: number): string => {
    if (depth > 0) return expand(kind === 'N' ? NUMBER_FORMS : CONDITION_FORMS, depth);
    if (kind === 'B') return random.pick(['true', 'FALSE', 'null', ':flag']);
    return String(random.float() < 0.6 ? random.integer(1, 70) : random.pick(CONSTANTS));
  };
  return expand([...NUMBER_FORMS, ...INEXACT_FORMS, ...CONDITION_FORMS], 4);
}
