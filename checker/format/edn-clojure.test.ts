import { expect, test } from 'vitest';
import type { Json } from '../history/history.ts';
import { BracketedEntryReader } from './bracket-reader.ts';
import { parseEdn } from './edn/edn-value.ts';
import { parseHistoryInFormat } from './testing/read-as.ts';

test.each<[string, Json]>([
  ['0x2c7b84de', 746_292_446],
  ['-0XfF', -255],
  ['017', 15],
  ['2r101', 5],
  ['36rZz', 1295],
  ['0xffffffffffffffffN', '18446744073709551615'],
  ['08.5', 8.5],
  ['1e3M', 1000],
  ['2/6', '1/3'],
  ['-4/2', -2],
  ['##-Inf', '-Inf'],
  ['\\o101', 'A'],
  ['"\\101\\0"', 'A\0'],
  ['#"a\\"\\d+(x)"', 'a\\"\\d+(x)'],
  ["#'clojure.core/inc", "#'clojure.core/inc"],
  ["'(1 `x ~y ~@z @w)", [1, 'x', 'y', 'z', 'w']],
  ['#(+ 1 %)', ['+', 1, '%']],
  ['^{:line 3} [1 ^:once ^String a #^{:b 1} c]', [1, 'a', 'c']],
  ["[a' b# ->c a$b *d* e|f .5 +x =]", ["a'", 'b#', '->c', 'a$b', '*d*', 'e|f', '.5', '+x', '=']],
  ['[1 #_ #_ 2 3 4]', [1, 4]],
  ['[1 #! a script\n 2]', [1, 2]],
  [
    '#:raft{:term 3, :_/node "n1", :disk/full true, "x" 1}',
    {
      'raft/term': 3,
      node: 'n1',
      'disk/full': true,
      x: 1,
    },
  ],
  [
    '#object[my.app$handler$fn__12 0x1f "my.app$handler$fn__12@1f"]',
    ['my.app$handler$fn__12', 31, 'my.app$handler$fn__12@1f'],
  ],
  [
    "[#<Refusal app.Refusal: can't (see <log>)> 1]",
    ["#<Refusal app.Refusal: can't (see <log>)>", 1],
  ],
])('the EDN parser reads %s as Clojure does', (text, value) => {
  expect(parseEdn(text)).toEqual(value);
});

test.each([
  ['08', 'invalid number 08', 0],
  ['[0xfg]', 'invalid number 0xfg', 1],
  ['3r12345', 'invalid number 3r12345', 0],
  ['1/0', 'invalid number 1/0', 0],
  ['{:a 1, ^:b}', 'expected a value after the metadata', 10],
  ['#"abc', 'unterminated string', 1],
  ['#<abc', 'unclosed "#<"', 0],
  [`${'#_'.repeat(100_000)}1`, 'values are nested more than 256 levels deep', 514],
])('the EDN parser rejects %.20s and reports the offset', (text, message, at) => {
  expect(() => parseEdn(text)).toThrow(expect.objectContaining({ message, at }));
});

test('EDN map keys that collide in JSON stay distinct, in any order', () => {
  const all = [':1 "k"', '"1" "t"', '1 "n"', '1.0 "d"', '\\1 "c"'];
  const value = parseEdn(`{${all.join(' ')}}`);
  expect(value).toEqual({ 1: 'n', ':1': 'k', '"1"': 't', '\\1': 'c', '.1': 'd' });
  expect(parseEdn(`{${all.toReversed().join(' ')}}`)).toEqual(value);
  expect(parseEdn('{"a" 1, :a 2}')).toEqual({ a: 2, '"a"': 1 });
  expect(() => parseEdn('{:a 1, "a" 2, "a" 3}')).toThrow('duplicate map key a');
});

/** A failed operation with the given Clojure error value, followed by another operation. */
const withError = (error: string): string => `{:process 1, :type :invoke, :f :write, :value 3}
{:process 1, :type :fail, :f :write, :value 3, :error ${error}}
#_{:process 7}
{:process 2, :type :invoke, :f :read}
`;

test.each([
  '#object[my.app.Refusal 0x2c7b84de "my.app.Refusal@2c7b84de"]',
  '[:refused {:by #object["[B" 0x7a "[B@7a"]}]',
  '#error {\n :cause "Read timed out; (retry)"\n :via\n [{:type java.net.SocketTimeoutException\n   :at [a.B$C "<init>" "B.java" 12]}]}',
  '#inst "2026-01-01T00:00:00.000-00:00"',
  '#uuid "f81d4fae-7dec-11d0-a765-00a0c91e6bf6"',
  '#app.Error{:code 0x1F, :n 7N}',
  '#:app{:code 017}',
  '#"no (leader"',
  "'refused",
  '^{:tag "}"} [refused]',
  "#'my.app/refused",
  '##Inf',
  '{:a 1, "a" 2}',
  "#<SocketTimeoutException java.net.SocketTimeoutException: can't read (n1>",
  '\\}',
])('a history is readable when an :error field holds %s', (error) => {
  const text = withError(error);
  for (const all of [text, `[${text}]`, text.replaceAll('\n', ' ')]) {
    for (const offsets of [[], Array.from({ length: all.length }, (_, i) => i)]) {
      const read = parseHistoryInFormat('edn', all, {}, offsets);
      expect(read.error).toBeUndefined();
      expect(read.events.map(({ type }) => type)).toEqual(['invoke', 'fail', 'invoke']);
    }
  }
});

test.each([
  ['with discarded forms', '#_ #_ 1 2 [{:f :a}{:f :b}]', ['a', 'b']],
  ['with metadata and tags', '^{:a 1} {:f :a} #op ^:x #op/b {:f :b}', ['a', 'b']],
  ['with a shebang line', '#!/usr/bin/env clj\n({:f :a} {:f :b} #_ {:f :c})', ['a', 'b']],
  ['with quotes', "'{:f :a} #_ x '{:f :b} #_\n{:f :c}", ['a', 'b']],
  ['with symbols that contain #', '{:f a#<b} {:f a#_} {:f #_b c}', ['a#<b', 'a#_', 'c']],
])('an EDN history %s yields the same entries for any chunk size', (_, text, functions) => {
  for (const chunks of [[text], Array.from(text)]) {
    const reader = new BracketedEntryReader(parseEdn);
    const parts = [...chunks.map((chunk) => reader.push(chunk)), reader.end()];
    expect(parts.map(({ error }) => error).filter((error) => error !== undefined)).toEqual([]);
    const values = parts.flatMap(({ entries }) => entries.map(({ value }) => value));
    expect(values).toEqual(functions.map((f) => ({ f })));
  }
});
