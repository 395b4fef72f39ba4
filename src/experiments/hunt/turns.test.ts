import { expect, test } from 'vitest';
import { TimeShares } from './time-shares.ts';
import { NO_TURNS } from './turn-record.ts';
import { type TurnKey, Turns } from './turns.ts';

const NAMES = ['a', 'b', 'c', 'd'];
const key = (name: string): TurnKey => ['scenarios', name];

test('a planned turn counts at once, and is due again if its trial skips it', () => {
  const turns = new Turns(NO_TURNS);
  const taken = turns.take([key('a'), key('b')]);
  expect(turns.order(NAMES, key)).toEqual(['c', 'd', 'a', 'b']);
  expect(turns.toRecord().scenarios).toEqual({});
  turns.settle(taken, [{ key: key('a'), isTested: true }], 0);
  expect(turns.order(NAMES, key)).toEqual(['b', 'c', 'd', 'a']);
  expect(NAMES.map((name) => turns.count(key(name)))).toEqual([1, 0, 0, 0]);
});

test('a later hunt starts with what has waited longest, and keeps the time of the last test', () => {
  const first = new Turns(NO_TURNS);
  first.settle(
    [],
    ['c', 'a', 'b'].map((name) => ({ key: key(name), isTested: true })),
    1_000,
  );
  const second = new Turns(first.toRecord());
  expect(second.order(NAMES, key)).toEqual(['d', 'c', 'a', 'b']);
  expect(new Turns(first.toRecord(), 0.5).order(NAMES, key)).toEqual(['a', 'b', 'd', 'c']);
  second.settle([], [{ key: key('c'), isTested: false }], 9_000);
  expect(second.toRecord().scenarios['c']).toEqual({
    count: 2,
    lastAt: '1970-01-01T00:00:09.000Z',
    testedAt: '1970-01-01T00:00:01.000Z',
  });
});

test('trials of unequal lengths get the time of their shares, also over hunts of one trial each', () => {
  const claims = [
    { name: 'short', share: 3, lengthNs: 10 },
    { name: 'long', share: 1, lengthNs: 40 },
  ];
  const spentNs = new Map<string, number>();
  let creditsNs = {};
  for (let i = 0; i < 260; i++) {
    const shares = new TimeShares(creditsNs);
    const [{ name, lengthNs } = { name: '', lengthNs: 0 }] = shares.order(claims, 20);
    shares.spend(claims, name, lengthNs);
    spentNs.set(name, (spentNs.get(name) ?? 0) + lengthNs);
    creditsNs = shares.creditsNs;
  }
  expect((spentNs.get('short') ?? 0) / (spentNs.get('long') ?? 0)).toBeCloseTo(3, 0);
});
