import { expect, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';
import { parseVariant, splitCommonAndVariedSettings } from './variants.ts';

test('a setting with two values is varied, and a setting with one value applies to all runs', () => {
  const { common, varied } = splitCommonAndVariedSettings(['a=1', 'b=x=y', 'a=2']);
  expect(common).toEqual(['b=x=y']);
  expect([...varied]).toEqual([['a', ['1', '2']]]);
});

test('a variant is parsed into a name and arguments, and quotes keep an argument together', () => {
  expect(parseVariant("quick one: a=1 --threshold 'p99 < 5ms'")).toEqual({
    name: 'quick one',
    words: ['a=1', '--threshold', 'p99 < 5ms'],
  });
});

test.each(['quick', 'quick:', ': a=1', 'a=1 b=2', ''])(
  'the text %j is rejected as a variant',
  (text) => {
    expect(parseVariant(text)).toBeUndefined();
  },
);

test.each(['--defect vote-twice', '--defect=vote-twice'])(
  'a variant with %s shows the planted bug in its name',
  (args) => {
    expect(parseVariant(`bad: ${args} a=1`)?.name).toBe('bad (planted bug vote-twice)');
  },
);

test('two --endpoints beside two variants cause a warning, and alone they do not', async () => {
  const endpoints = ['--endpoints', 'http://127.0.0.1:1', '--endpoints', 'http://127.0.0.1:2'];
  const plan = (...args: readonly string[]) =>
    runWithCapturedOutput(['compare', '--dry-run', ...endpoints, ...args], () =>
      Promise.reject(new Error('no run may start')),
    );
  const both = await plan('--variant', 'a: --rate 10/s', '--variant', 'b: --rate 20/s');
  expect([both.exit, both.stderr]).toEqual([
    0,
    expect.stringContaining('only the last one applies'),
  ]);
  expect((await plan()).stderr).not.toContain('warning');
});
