import { expect, test } from 'vitest';
import { queue } from '../../workloads/queue.ts';
import { register } from '../../workloads/register.ts';
import { set } from '../../workloads/elements.ts';
import type { Json } from '../../checker/index.ts';
import type { Completion } from '../contracts/client.ts';
import { nodeId } from '../contracts/names.ts';
import type { Workload } from '../contracts/workload.ts';
import { KeyContentionCounter } from './contention.ts';
import { OverlapTally } from './overlap-tally.ts';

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
  const contention = new KeyContentionCounter(workload, true, true);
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
    contention.record({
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
  expect(countRegisterContention(first, second).overlaps.isEnough).toBe(true);
  expect(countRegisterContention(first, { ...second, from: 10 }).overlaps.isEnough).toBe(false);
  expect(countRegisterContention(first, { ...second, key: 'other' }).overlaps.isEnough).toBe(false);
});

test('a client that continues under a new process id after a timeout does not overlap with itself', () => {
  const lost = { process: 0, f: 'write', input: 1, from: 0, to: 10, type: 'info' } as const;
  expect(
    countRegisterContention(lost, { process: 10, f: 'read', from: 10, to: 20 }).overlaps.isEnough,
  ).toBe(false);
});

test('a read counts as contention if it returns a value that another process wrote', () => {
  const write = { process: 0, f: 'write', input: 7, from: 0, to: 1 };
  const read = { process: 1, f: 'read', output: 7, from: 2, to: 3 };
  expect(countRegisterContention(write, read).hasReadOfOther).toBe(true);
  expect(countRegisterContention(write, { ...read, process: 0 }).hasReadOfOther).toBe(false);
  expect(countRegisterContention(write, { ...read, output: 6 }).hasReadOfOther).toBe(false);
  expect(countRegisterContention(write, { ...read, key: 'other' }).hasReadOfOther).toBe(false);
  expect(countRegisterContention({ ...write, type: 'info' }, read).hasReadOfOther).toBe(false);
});

test('a CAS counts as a write only if it was applied', () => {
  const cas = { process: 0, f: 'cas', input: [1, 2], from: 0, to: 1 };
  const read = { process: 1, f: 'read', output: 2, from: 2, to: 3 };
  const applied = countRegisterContention(cas, read);
  expect(applied.hasReadOfOther).toBe(true);
  const refused = countRegisterContention({ ...cas, applied: false }, read);
  expect(refused.hasReadOfOther).toBe(false);
});

test("a queue or set read of another process's older write counts as contention", () => {
  const put = (f: string) =>
    [1, 2, 3].map((input) => ({ process: 0, f, input, from: input, to: input + 1 }));
  const take = { process: 1, f: 'dequeue', output: 1, from: 9, to: 10 };
  expect(countContention(queue, [...put('enqueue'), take]).hasReadOfOther).toBe(true);
  expect(countContention(queue, [...put('enqueue'), { ...take, process: 0 }]).hasReadOfOther).toBe(
    false,
  );
  expect(
    countContention(queue, [...put('enqueue'), { ...take, output: null }]).hasReadOfOther,
  ).toBe(false);
  const read = { process: 1, f: 'read', output: [2, 3], from: 9, to: 10 };
  expect(countContention(set, [...put('add'), read]).hasReadOfOther).toBe(true);
  expect(countContention(set, [...put('add'), { ...read, output: [] }]).hasReadOfOther).toBe(false);
});

test("reads of other processes' writes are not counted if the workload declares no effects", () => {
  const gates = new KeyContentionCounter({}, true, true).gates({ advise: String });
  expect(gates.map(({ gate }) => gate)).toEqual(['overlap']);
});

test.each([
  { hasPairs: true, operations: 100, overlaps: 1, isEnough: false },
  { hasPairs: true, operations: 100_000, overlaps: 5, isEnough: true },
  { hasPairs: true, operations: 10, overlaps: 1, isEnough: true },
  { hasPairs: false, operations: 100, overlaps: 1, isEnough: true },
])('a load with pairs needs more than an accidental overlap: %o', (one) => {
  const tally = new OverlapTally(one.hasPairs);
  for (let i = 0; i < one.operations; i++) tally.record(i < one.overlaps);
  expect(tally.isEnough).toBe(one.isEnough);
});
