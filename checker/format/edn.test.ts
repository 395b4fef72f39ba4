import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Json } from '../history/history.ts';
import { BracketedEntryReader } from './bracket-reader.ts';
import type { EntryBatchResult } from './entries.ts';
import { parseEdn } from './edn/edn-value.ts';

test.each<[string, Json]>([
  ['nil', null],
  ['true', true],
  [':ok', 'ok'],
  [':jepsen.independent/tuple', 'jepsen.independent/tuple'],
  ['read', 'read'],
  ['-', '-'],
  ['42', 42],
  ['+42', 42],
  ['-0', 0],
  ['7N', 7],
  ['1.50M', 1.5],
  ['-2.5e3', -2500],
  ['9007199254740993', '9007199254740993'],
  ['9007199254740992N', '9007199254740992'],
  ['0.12345678901234567890', '0.12345678901234567890'],
  ['1/3', '1/3'],
  ['##NaN', 'NaN'],
  ['"a\\n\\u00e9 \\"b\\" ;no comment"', 'a\né "b" ;no comment'],
  ['\\a', 'a'],
  ['\\newline', '\n'],
  ['\\u00e9', 'é'],
  ['[\\{ \\} 🔑]', ['{', '}', '🔑']],
  ['[1, 2 (3 nil)]', [1, 2, [3, null]]],
  ['#{3 1 2}', [1, 2, 3]],
  ['{:a 1, "b" {2 3}}', { a: 1, b: { 2: 3 } }],
  ['#inst "2026-01-01T00:00:00Z"', '2026-01-01T00:00:00Z'],
  ['#jepsen.independent.Tuple{:key 1, :value 2}', { key: 1, value: 2 }],
  ['[1 #_ 2 #_{:a 3} 4 ; 5\n 6]', [1, 4, 6]],
  [' ; first\n 1 ; last', 1],
])('the EDN parser reads %s', (text, value) => {
  expect(parseEdn(text)).toEqual(value);
});

test('the EDN parser treats __proto__ as an ordinary map key', () => {
  const value = parseEdn('{:__proto__ 1}');
  expect(Object.entries(value ?? {})).toEqual([['__proto__', 1]]);
});

test.each([
  ['{:a}', 'expected a value for the key a', 3],
  ['{:a 1 :a 2}', 'duplicate map key a', 8],
  ['[1 2', 'unclosed "["', 0],
  ['[1 2)', 'unexpected ")", expected "]"', 4],
  ['"abc', 'unterminated string', 0],
  ['"\\q"', 'invalid escape sequence \\q', 1],
  ['12x', 'invalid number 12x', 0],
  [': 1', 'invalid keyword ":"', 0],
  ['\\abc', 'invalid character literal \\abc', 0],
  ['1 2', 'unexpected second value', 3],
  ['1 ]', 'unmatched "]"', 2],
  ['#_', 'expected a value to discard after #_', 2],
  ['[#tag]', 'expected a value after #tag', 5],
  ['['.repeat(300), 'values are nested more than 256 levels deep', 257],
])('the EDN parser rejects %s and reports the offset', (text, message, at) => {
  expect(() => parseEdn(text)).toThrow(expect.objectContaining({ message, at }));
});

/** Reads the text in chunks that end at the given offsets. */
function read(text: string, offsets: readonly number[] = []): EntryBatchResult {
  const reader = new BracketedEntryReader(parseEdn);
  const ends = [...offsets.map((offset) => offset % (text.length + 1)), text.length];
  ends.sort((a, b) => a - b);
  const entries = [];
  for (const [i, end] of ends.entries()) {
    const part = reader.push(text.slice(ends[i - 1] ?? 0, end));
    entries.push(...part.entries);
    if (part.error !== undefined) return { entries, error: part.error };
  }
  const last = reader.end();
  return { ...last, entries: [...entries, ...last.entries] };
}

const ENTRY = '{:f :write ; } no end\n :value ["}" \\} {:a "\\""}]}';

test.each([
  ['a vector', `; a history\n[${ENTRY}\n ${ENTRY}]\n`, [2, 4]],
  ['a list', `(${ENTRY},${ENTRY})`, [1, 2]],
  ['concatenated maps', `${ENTRY}\n\n${ENTRY}`, [1, 4]],
  ['a vector with a discarded entry', `[#_${ENTRY} ${ENTRY}]`, [2]],
  ['tagged maps', `#op ${ENTRY} #op${ENTRY}`, [1, 2]],
])('an EDN history written as %s is read the same for any chunking', (_, text, lines) => {
  const value = { f: 'write', value: ['}', '}', { a: '"' }] };
  const whole = read(text);
  expect(whole.error).toBeUndefined();
  expect(whole.entries.map((entry) => entry.value)).toEqual(lines.map(() => value));
  expect(whole.entries.map(({ line }) => line)).toEqual(lines);
  fc.assert(
    fc.property(fc.array(fc.nat(), { maxLength: 20 }), (offsets) => {
      expect(read(text, offsets)).toEqual(whole);
    }),
    { numRuns: 200 },
  );
});

test.each([
  ['[{:a 1}\n {:a 1\n  :a 2}]', { line: 3, column: 5, message: 'duplicate map key a' }],
  ['[{:a 1}\n', { line: 2, column: 1, message: 'the input ends before the closing "]"' }],
  ['{:a 1}\n {:a', { line: 2, column: 2, message: 'the input ends before the end of this entry' }],
  [
    '[{:a 1}]\n {:a 1}',
    { line: 2, column: 2, message: 'unexpected text after the end of the history' },
  ],
  ['{:a 1})', { line: 1, column: 7, message: 'unmatched ")"' }],
])('the error in %s has the same line and column for any chunking', (text, error) => {
  fc.assert(
    fc.property(fc.array(fc.nat(), { maxLength: 10 }), (offsets) => {
      expect(read(text, offsets).error).toEqual(error);
    }),
    { numRuns: 50 },
  );
});

const SYNTAX_CHARACTERS = [
  '[',
  ']',
  '(',
  ')',
  '{',
  '}',
  '"',
  '\\',
  ';',
  '#',
  '_',
  ':',
  ',',
  '1',
  'e',
  '/',
  ' ',
  '\n',
  '\0',
  'é',
];

test('the EDN reader never throws on corrupted input', () => {
  const text = `[${ENTRY} #{1 2} [:a "b" 1.5] ${ENTRY}]`;
  const change = fc.record({
    at: fc.nat(text.length),
    length: fc.nat(5),
    by: fc.string({ unit: fc.constantFrom(...SYNTAX_CHARACTERS), maxLength: 6 }),
  });
  let refused = 0;
  fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 4 }), (changes) => {
      let damaged = text;
      for (const { at, length, by } of changes) {
        damaged = damaged.slice(0, at) + by + damaged.slice(at + length);
      }
      if (read(damaged).error !== undefined) refused++;
    }),
    { numRuns: 20_000 },
  );
  expect(refused).toBeGreaterThan(10_000);
});
