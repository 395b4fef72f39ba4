import { expect, test } from 'vitest';
import { queue } from '../../workloads/queue.ts';
import { register } from '../../workloads/register.ts';
import { set } from '../../workloads/elements.ts';
import type { Json } from '../../checker/index.ts';
import type { Completion } from '../contracts/client.ts';
import { nodeId } from '../contracts/names.ts';
import type { Workload } from '../contracts/workload.ts';
import { KeyContentionCounter } from './contention.ts';

interface OperationSpec {
  readonly process: number;
  readonly f: string;
  readonly input?: Json;
  readonly output?: Json;
  readonly applied?: boolean;
  readonly key?: string;
  readonly from: number;
  readonly to: number;
  readonly type?: 'ok' | 'info';
}

function countRegisterContention(...operations: readonly OperationSpec[]): KeyContentionCounter {
  return countContention(register, operations);
}

function countContention(
  workload: Workload,
  operations: readonly OperationSpec[],
): KeyContentionCounter {
  const contention = new KeyContentionCounter(workload);
  for (const {
    process,
    f,
    input = null,
    output = input,
    key = 'k',
    from,
    to,
    ...rest
  } of operations) {
    const { type = 'ok', applied } = rest;
    const completion: Completion =
      type === 'ok'
        ? { type, value: output, ...(applied === undefined ? {} : { applied }) }
        : { type, error: 'timeout' };
    contention.countKeyContention({
      process,
      node: nodeId('n1'),
      invocation: { f, key, value: input },
      intendedNs: from,
      invokedNs: from,
      completedNs: to,
      completion,
    });
  }
  return contention;
}

test('two operations on a key overlap if one starts before the other ends', () => {
  const first = { process: 0, f: 'read', from: 0, to: 10 };
  const second = { process: 1, f: 'read', from: 9, to: 20 };
  expect(countRegisterContention(first, second).overlappingOperationCount).toBe(1);
  expect(countRegisterContention(first, { ...second, from: 10 }).overlappingOperationCount).toBe(0);
  expect(
    countRegisterContention(first, { ...second, key: 'other' }).overlappingOperationCount,
  ).toBe(0);
});

test('a client that continues under a new process id after a timeout does not overlap with itself', () => {
  const lost = { process: 0, f: 'write', input: 1, from: 0, to: 10, type: 'info' } as const;
  expect(
    countRegisterContention(lost, { process: 10, f: 'read', from: 10, to: 20 })
      .overlappingOperationCount,
  ).toBe(0);
});

test('a read counts as contention if it returns a value that another process wrote', () => {
  const write = { process: 0, f: 'write', input: 7, from: 0, to: 1 };
  const read = { process: 1, f: 'read', output: 7, from: 2, to: 3 };
  expect(countRegisterContention(write, read).readsOfOthers).toBe(1);
  expect(countRegisterContention(write, { ...read, process: 0 }).readsOfOthers).toBe(0);
  expect(countRegisterContention(write, { ...read, output: 6 }).readsOfOthers).toBe(0);
  expect(countRegisterContention(write, { ...read, key: 'other' }).readsOfOthers).toBe(0);
  expect(countRegisterContention({ ...write, type: 'info' }, read).readsOfOthers).toBe(0);
});

test('a CAS counts as a write only if it was applied', () => {
  const cas = { process: 0, f: 'cas', input: [1, 2], from: 0, to: 1 };
  const read = { process: 1, f: 'read', output: 2, from: 2, to: 3 };
  const applied = countRegisterContention(cas, read);
  expect([applied.readsOfOthers, applied.countNoEffectOperations('cas')]).toEqual([1, 0]);
  const refused = countRegisterContention({ ...cas, applied: false }, read);
  expect([refused.readsOfOthers, refused.countNoEffectOperations('cas')]).toEqual([0, 1]);
});

test("a queue or set read of another process's older write counts as contention", () => {
  const put = (f: string) =>
    [1, 2, 3].map((input) => ({ process: 0, f, input, from: input, to: input + 1 }));
  const take = { process: 1, f: 'dequeue', output: 1, from: 9, to: 10 };
  expect(countContention(queue, [...put('enqueue'), take]).readsOfOthers).toBe(1);
  expect(countContention(queue, [...put('enqueue'), { ...take, process: 0 }]).readsOfOthers).toBe(
    0,
  );
  expect(countContention(queue, [...put('enqueue'), { ...take, output: null }]).readsOfOthers).toBe(
    0,
  );
  const read = { process: 1, f: 'read', output: [2, 3], from: 9, to: 10 };
  expect(countContention(set, [...put('add'), read]).readsOfOthers).toBe(1);
  expect(countContention(set, [...put('add'), { ...read, output: [] }]).readsOfOthers).toBe(0);
});

test("reads of other processes' writes are not counted if the workload declares no effects", () => {
  expect(new KeyContentionCounter({}).readsOfOthers).toBeUndefined();
});
