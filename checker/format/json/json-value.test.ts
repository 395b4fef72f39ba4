import { expect, test } from 'vitest';
import { parseJson } from './json-value.ts';

test.each([
  ['[7,-18014398509481985,2.5e+3,1e999]', [7, '-18014398509481985', 2500, '1e999']],
  ['{"18014398509481985":"a 18014398509481985"}', { '18014398509481985': 'a 18014398509481985' }],
  [String.raw`["\"1e999","\\",1e999,"\u0031e999",true]`, ['"1e999', '\\', '1e999', '1e999', true]],
])('only the inexact numbers outside the strings of %s become text', (text, value) => {
  expect(parseJson(text)).toEqual(value);
});
