import { expect, test } from 'vitest';
import type { Invocation } from '../src/contracts/client.ts';
import { type AbsentKeyRequest, isAbsentTestKey } from '../src/contracts/absent-keys.ts';
import type { WorkloadOptions } from '../src/contracts/workload.ts';
import { findPairRole } from '../src/harness/interpreter/pairs.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { register } from './register.ts';
import { InMemoryStore } from './testing/objects.ts';

const ALL: readonly AbsentKeyRequest[] = ['create', 'expect', 'delete', 'recreate'];

function draw(count: number, changes: Partial<WorkloadOptions>, hasPairs = false) {
  const options = { keyOps: 200, concurrency: 10, values: undefined, ...changes };
  const generator = register.generator(options, makeRandom('1'));
  const finished = new Set<string | undefined>();
  const operations = Array.from({ length: count }, (_, i) => {
    const pair = hasPairs ? findPairRole(i) : undefined;
    const next = generator.next({ process: 0, client: 0, nowNs: i, pair });
    if (next.type !== 'invoke') throw new Error(`expected an operation, got ${next.type}`);
    if (finished.has(next.invocation.key)) throw new Error('a finished key was used again');
    for (const key of generator.takeFinishedKeys()) finished.add(key);
    return next.invocation;
  });
  const tests = operations.filter(({ key }) => isAbsentTestKey(key));
  return { operations, tests, finished, finalReads: generator.finalReads() };
}

const isCreate = ({ f, value }: Invocation): boolean => f === 'cas' && [value].flat()[0] === null;

/** Returns the kinds of request that the operations are if they apply in order. */
function listRequests(operations: readonly Invocation[]): readonly AbsentKeyRequest[] {
  const store = new InMemoryStore({ now: () => 0, isDue: () => false });
  const deleted = new Set<string | undefined>();
  const found = new Set<AbsentKeyRequest>();
  for (const one of operations) {
    const isAbsent = store.perform('cas-register', { ...one, f: 'read' }).value === null;
    if (one.f === 'delete') deleted.add(one.key);
    else if (isCreate(one)) found.add(deleted.has(one.key) ? 'recreate' : 'create');
    else if (one.f === 'cas' && isAbsent) found.add('expect');
    store.perform('cas-register', one);
  }
  if (deleted.size > 0) found.add('delete');
  return ALL.filter((one) => found.has(one));
}

test('the ordinary operations of a seed are the same with and without the tests', () => {
  const { operations } = draw(2_000, { absentKeyRequests: ALL });
  const ordinary = operations.filter(({ key }) => !isAbsentTestKey(key));
  expect(ordinary).toEqual(draw(ordinary.length, {}).operations);
  expect(draw(500, { absentKeyRequests: [] }).operations).toEqual(draw(500, {}).operations);
});

test.each([false, true])(
  'the tests get a tenth of the operations, and later less (pairs: %s)',
  (hasPairs) => {
    const share = (count: number): number =>
      draw(count, { absentKeyRequests: ALL }, hasPairs).tests.length / count;
    expect(share(2_000)).toBeCloseTo(0.1, 2);
    expect(share(50_000)).toBeLessThan(0.03);
  },
);

test.each<[readonly AbsentKeyRequest[]]>([
  [ALL],
  [['create']],
  [['expect']],
  [['delete']],
  [['create', 'expect', 'delete']],
])('the workload sends exactly the requests %j', (absentKeyRequests) => {
  expect(listRequests(draw(1_000, { absentKeyRequests }).tests)).toEqual(absentKeyRequests);
});

test('in an open loop, the first two creates of a key are a pair', () => {
  const { operations } = draw(2_000, { absentKeyRequests: ALL }, true);
  const keys = new Set(operations.filter(isCreate).map(({ key }) => key));
  expect(keys.size).toBeGreaterThan(20);
  for (const key of keys) {
    const at = operations.findIndex((one) => one.key === key && isCreate(one));
    expect(findPairRole(at)).toEqual({ isRace: true, isSecond: false });
    expect(operations[at + 1]).toEqual({ f: 'cas', key, value: [null, 4] });
  }
});

test('each key is finished or gets a final read', () => {
  const { tests, finished, finalReads } = draw(1_000, { absentKeyRequests: ALL });
  const open = new Set(tests.map(({ key }) => key)).difference(finished);
  expect(finalReads.map(({ key }) => key).filter(isAbsentTestKey)).toEqual([...open]);
});

test('the tests keep to --values', () => {
  const { tests } = draw(1_000, { absentKeyRequests: ALL, values: 2 });
  expect(new Set(tests.flatMap(({ value }) => value))).toEqual(new Set([null, 0, 1]));
});
