import { expect, test } from 'vitest';
import { ReadVerifier } from './read-verifier.ts';
import { ValueGenerator } from './values.ts';

const values = new ValueGenerator({ valueBytes: 20 }, '1');
const READ = { f: 'read', key: 'a', value: null };

test.for([
  ['its own value', values.nextValue('a'), false, false],
  ['the value of another key', values.nextValue('b'), true, true],
  ['a truncated value', values.nextValue('a').slice(1), true, true],
  ['a number', 7, true, true],
  ['no value', null, true, false],
] as const)('a read of %s', ([, value, isWrong, isWrongIfStale]) => {
  const verifier = new ReadVerifier({ valueBytes: 20 }, []);
  const errors = [false, true].map((mayBeStale) =>
    verifier.prepareCheck(READ, mayBeStale)?.(value),
  );
  expect(errors.map((error) => error !== undefined)).toEqual([isWrong, isWrongIfStale]);
  expect(verifier.takeWrongReads()?.count ?? 0).toBe(Number(isWrong) + Number(isWrongIfStale));
  expect(verifier.takeWrongReads()).toBeUndefined();
});

test('a key must have a value only if a write was acknowledged before the read began', () => {
  const verifier = new ReadVerifier({ valueBytes: 20 }, ['a']);
  const write = verifier.prepareCheck({ ...READ, f: 'write' }, false);
  const concurrent = verifier.prepareCheck(READ, false);
  write?.(null);
  expect(concurrent?.(null)).toBeUndefined();
  expect(verifier.prepareCheck(READ, false)?.(null)).toMatch(/no value/);
});

test('very short values are checked only for presence', () => {
  const check = new ReadVerifier({ valueBytes: 9 }, []).prepareCheck(READ, false);
  expect([check?.(7), check?.(null)]).toEqual([undefined, expect.stringMatching(/no value/)]);
});

test('a transaction must find a value once an earlier transaction has written the key', () => {
  const verifier = new ReadVerifier({ valueBytes: 20 }, []);
  const steps = [
    ['r', 'a', null],
    ['w', 'a', 'x'],
  ];
  const errors = [null, values.nextValue('a'), values.nextValue('b'), null].map((value) =>
    verifier.prepareCheck({ f: 'txn', key: 'g', value: steps }, false)?.([['r', 'a', value]]),
  );
  const [foreign, missing] = [/never written/, /no value/].map((one) => expect.stringMatching(one));
  expect(errors).toEqual([undefined, undefined, foreign, missing]);
});
