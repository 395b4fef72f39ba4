import { expect, test } from 'vitest';
import { columnsOf, MODELS, pair, type HistoryEvent, type Json } from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { measureStaleness, type StalenessMeasurements } from './measure.ts';

type Step = readonly [type: HistoryEvent['type'], process: number, f: string, value: Json];

function measure(
  steps: readonly Step[],
  initial?: { readonly value: Json | undefined },
): StalenessMeasurements {
  const events = steps.map(([type, process, f, value], index) => {
    return { index, time: 10 * index, type, process, f, value };
  });
  const paired = pair(events);
  if (!paired.ok) throw new Error(paired.error.message);
  const { operations, refused } = paired.history;
  const model = defined(MODELS.get('cas-register'), 'the model is unknown');
  const options = initial === undefined ? {} : { initialOf: () => initial.value };
  return measureStaleness(columnsOf(operations, refused), model, options);
}

const write = (process: number, value: Json): readonly Step[] => [
  ['invoke', process, 'write', value],
  ['ok', process, 'write', value],
];
const read = (process: number, value: Json): readonly Step[] => [
  ['invoke', process, 'read', null],
  ['ok', process, 'read', value],
];

test('reads of values that never existed are reported as corrupt, with a reason, and not as stale', () => {
  const { corrupt, stale } = measure([
    ...read(1, 7),
    ...read(1, 1),
    ...write(1, 1),
    ['invoke', 2, 'write', 2],
    ['fail', 2, 'write', 2],
    ...read(1, 2),
  ]);
  expect(corrupt.map(({ why }) => why)).toEqual(['never-written', 'written-later', 'write-failed']);
  expect(stale).toEqual([]);
});

test('a read that may have returned an unknown initial value is not reported as stale', () => {
  const steps: readonly Step[] = [
    ['invoke', 1, 'write', 5],
    ...read(2, 5),
    ...write(3, 6),
    ...read(2, 5),
    ['ok', 1, 'write', 5],
  ];
  expect(measure(steps).stale).toHaveLength(1);
  const { stale, corrupt, delta, unmeasured } = measure(steps, { value: undefined });
  expect({ stale, corrupt, delta }).toEqual({
    stale: [],
    corrupt: [],
    delta: { value: 0, isExact: true },
  });
  expect(unmeasured).toEqual([{ why: 'unknown-beginning', reads: 2 }]);
});

test('an indeterminate write counts as an overwrite once a read has observed it', () => {
  const { stale } = measure([
    ...write(1, 1),
    ['invoke', 2, 'write', 2],
    ['info', 2, 'write', 2],
    ...read(3, 1),
    ...read(3, 2),
    ...read(3, 1),
  ]);
  // The write began at 20 ns; a read saw it at 70 ns; the stale read began at 80 ns.
  expect(stale.map(({ read: { id }, lateNs, proof }) => [id, lateNs, proof])).toEqual([[8, 10, 6]]);
});

test('neither of two concurrent writes makes a read of the other provably stale', () => {
  const { stale, delta, k } = measure([
    ['invoke', 1, 'write', 1],
    ['invoke', 2, 'write', 2],
    ['ok', 1, 'write', 1],
    ['ok', 2, 'write', 2],
    ...read(3, 2),
    ...read(3, 1),
  ]);
  expect(stale).toEqual([]);
  // One of the two reads must be stale, which only Δ and k reveal.
  expect({ delta, k }).toEqual({
    delta: { value: 20, isExact: true },
    k: { value: 2, isExact: true },
  });
});

test('a compare-and-set that overlaps the write it replaces counts as a newer version', () => {
  const { stale } = measure([
    ['invoke', 2, 'cas', [1, 2]],
    ...write(1, 1),
    ['ok', 2, 'cas', [1, 2]],
    ...write(1, 3),
    ...read(3, 1),
  ]);
  expect(stale.map(({ versionsBehind }) => versionsBehind)).toEqual([2]);
});
