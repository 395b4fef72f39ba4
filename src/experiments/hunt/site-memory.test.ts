import { expect, test } from 'vitest';
import { wasFaultInjected } from '../../analysis/anomalies/excuses.ts';
import { measureSiteCoverage, type RunSites } from '../../results/storage-coverage.ts';
import { addTestedPoints, hasUntestedSites, NO_SITES, rememberSites } from './site-memory.ts';

const plan = (...names: string[]) =>
  names.map((name) => {
    const [kind = '', shape = ''] = name.split(':');
    return { kind, shape, atNs: 0, durationNs: 1, seed: '1' };
  });
const run = (points: RunSites['points']): RunSites => ({
  sites: ['write a', 'sync a', 'rename b'],
  points,
});
const remember = (runs: readonly RunSites[], isAttempt = true) =>
  runs.reduce((memory, one) => rememberSites(memory, one, isAttempt), NO_SITES);

test('the first fault of each test receives the points that earlier runs have tested', () => {
  const earlier = [
    run({ 'crash-point': ['after write a'] }),
    run({ 'disk:io-error': ['before sync a'] }),
  ];
  const faults = plan(
    'kill:one',
    'crash-point:all',
    'crash-point:one',
    'disk:io-error',
    'disk:no-space',
  );
  expect(
    addTestedPoints(faults, remember(earlier)).map(({ testedPoints }) => testedPoints),
  ).toEqual([undefined, ['after write a'], undefined, ['before sync a'], undefined]);
  expect(measureSiteCoverage(earlier)).toEqual({ known: 3, tested: 2, untested: ['rename b'] });
});

test('a run that repeats a point forgets no other, and makes that point the most recent', () => {
  const earlier = [['after sync a', 'after write a'], ['after sync a']].map((one) =>
    run({ 'crash-point': one }),
  );
  expect(addTestedPoints(plan('crash-point:one'), remember(earlier))[0]?.testedPoints).toEqual([
    'after write a',
    'after sync a',
  ]);
});

test('a site is untested until a crash has struck it, or three storage trials have missed it', () => {
  const partial = run({
    'crash-point': ['after write a', 'after sync a'],
    'disk:io-error': ['before rename b'],
  });
  const repeat = (length: number) => Array.from({ length }, () => partial);
  expect(hasUntestedSites(remember(repeat(3)))).toBe(true);
  expect(hasUntestedSites(remember(repeat(4)))).toBe(false);
  expect(hasUntestedSites(remember(repeat(9), false))).toBe(true);
  expect(hasUntestedSites(remember([partial, run({ 'crash-point': ['after rename b'] })]))).toBe(
    false,
  );
});

test('a crash point activates the excuses of the kill that it counts as', () => {
  const fault = { kind: 'crash-point', shape: 'recovery', effects: [], countsAs: 'kill:one' };
  const names = ['kill', 'kill:one', 'crash-point', 'kill:all', 'power'];
  expect(names.filter((name) => wasFaultInjected([name], [fault]))).toEqual(names.slice(0, 3));
});
