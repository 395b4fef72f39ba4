import { expect, test } from 'vitest';
import { parseVariant, partSettings } from './variants.ts';

test('a setting with two values is varied, one with a single value is common to all', () => {
  const { common, varied } = partSettings(['a=1', 'b=x=y', 'a=2']);
  expect(common).toEqual(['b=x=y']);
  expect([...varied]).toEqual([['a', ['1', '2']]]);
});

test('a variant has a name, a colon, and words; quotes keep a word together', () => {
  expect(parseVariant("quick one: a=1 --threshold 'p99 < 5ms'")).toEqual({
    name: 'quick one',
    words: ['a=1', '--threshold', 'p99 < 5ms'],
  });
});

test.each(['quick', 'quick:', ': a=1', 'a=1 b=2', ''])('%j is no variant', (text) => {
  expect(parseVariant(text)).toBeUndefined();
});

test.each(['--defect vote-twice', '--defect=vote-twice'])('%s is told with the name', (words) => {
  expect(parseVariant(`bad: ${words} a=1`)?.name).toBe('bad (planted bug vote-twice)');
});
