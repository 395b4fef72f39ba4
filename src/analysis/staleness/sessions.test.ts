import { expect, test } from 'vitest';
import { columnsOf, MODELS, pair, type Json } from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { SESSION_GUARANTEES } from './guarantees.ts';
import { measureStaleness } from './measure.ts';

type Step = readonly [process: number, f: 'read' | 'write' | 'cas', value: Json];

/** Returns the session guarantees that a sequential history violates. */
function findViolatedGuarantees(...steps: readonly Step[]): readonly string[] {
  const events = steps.flatMap(([process, f, value], i) => [
    { process, f, value: f === 'read' ? null : value, type: 'invoke' as const, time: 20 * i },
    { process, f, value, type: 'ok' as const, time: 20 * i + 10 },
  ]);
  const paired = pair(events.map((event, index) => ({ index, ...event })));
  if (!paired.ok) throw new Error(paired.error.message);
  const model = defined(MODELS.get('cas-register'), 'the model is unknown');
  const { guarantees } = measureStaleness(columnsOf(paired.history.operations), model);
  return SESSION_GUARANTEES.filter((name) => guarantees[name].broken > 0);
}

test('a process that misses its own write violates read-your-writes', () => {
  expect(findViolatedGuarantees([1, 'write', 1], [2, 'write', 2], [2, 'read', 1])).toEqual([
    'readYourWrites',
  ]);
});

test('a process that reads an older value after a newer one violates monotonic reads', () => {
  const writes: readonly Step[] = [
    [1, 'write', 1],
    [1, 'write', 2],
  ];
  expect(findViolatedGuarantees(...writes, [2, 'read', 2], [2, 'read', 1])).toEqual([
    'monotonicReads',
  ]);
});

test('stale reads by processes that saw no newer value violate no session guarantee', () => {
  expect(
    findViolatedGuarantees([1, 'write', 1], [1, 'write', 2], [2, 'read', 1], [3, 'read', 2]),
  ).toEqual([]);
});

test('a compare-and-set that finds the older of two writes by one process breaks monotonic writes', () => {
  expect(findViolatedGuarantees([1, 'write', 1], [1, 'write', 2], [2, 'cas', [1, 3]])).toEqual([
    'monotonicWrites',
  ]);
});

test('a compare-and-set that finds a value after its reader overwrote it violates writes-follow-reads', () => {
  const steps: readonly Step[] = [
    [1, 'write', 1],
    [2, 'read', 1],
    [2, 'write', 2],
    [3, 'cas', [1, 3]],
  ];
  expect(findViolatedGuarantees(...steps)).toEqual(['writesFollowReads']);
});
