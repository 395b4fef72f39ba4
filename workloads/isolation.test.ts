import { expect, test } from 'vitest';
import { isRangeReadStep } from '../checker/internal.ts';
import type { WaitingTransaction } from '../src/contracts/transaction-steps.ts';
import { epochOfKeyNumber } from '../src/lib/epoch-keys.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { workloads } from './index.ts';
import { rwTransactions } from './isolation.ts';
import { microOpsOf } from './transactions.ts';

const ALL = [...workloads.values()].filter(({ check }) => check === 'dependencies');

test.each(ALL)(
  'the $name workload writes unique values, limits writes per key and reads all keys at the end',
  (workload) => {
    const options = { keyOps: 200, concurrency: 1, values: undefined, settings: { keyWrites: 5 } };
    const generator = workload.generator(options, makeRandom('keys'));
    const parts = Array.from({ length: 2_000 }, (_, nowNs) => {
      const draw = generator.next({ process: 0, client: 0, nowNs });
      return draw.type === 'invoke' ? microOpsOf(draw.invocation.value) : [];
    }).flat();
    const writes = parts.filter(([kind]) => kind !== 'r');
    expect(writes.length).toBeGreaterThan(500);
    expect(new Set(writes.map((part) => JSON.stringify(part))).size).toBe(writes.length);
    // The last transaction on a key may write it four times.
    expect(Math.max(...writes.map(([, , value]) => Number(value)))).toBeLessThanOrEqual(8);
    const last = generator.finalReads().map(({ value }) => microOpsOf(value));
    expect(Math.max(...last.map(({ length }) => length))).toBe(32);
    expect(new Set(last.flat().map(([kind, key]) => `${kind} ${key}`))).toEqual(
      new Set(parts.map(([, key]) => `r ${key}`)),
    );
  },
);

test('in nearly every race of rw-transactions, each reads a key that the other writes', () => {
  const options = { keyOps: 1e6, concurrency: 2, values: undefined, settings: { keyWrites: 1e4 } };
  const generator = rwTransactions.generator(options, makeRandom('races'));
  const draw = (isSecond: boolean) => {
    const next = generator.next({
      process: 0,
      client: 0,
      nowNs: 0,
      pair: { isRace: true, isSecond },
    });
    return next.type === 'invoke' ? microOpsOf(next.invocation.value) : [];
  };
  const keys = (parts: ReturnType<typeof draw>, kind: string) =>
    new Set(parts.filter((part) => part[0] === kind).map((part) => part[1]));
  const races = Array.from({ length: 100 }, () => [draw(false), draw(true)] as const).filter(
    ([a, b]) =>
      !keys(a, 'r').isDisjointFrom(keys(b, 'w')) && !keys(b, 'r').isDisjointFrom(keys(a, 'w')),
  );
  expect(races.length).toBeGreaterThan(70);
});

test('ranges cover keys of one length in each epoch, and the final reads use none', () => {
  const settings = { rangeShare: 0.5, waitShare: 0.2, waitMs: 500, keyWrites: 2 };
  const options = { keyOps: 200, concurrency: 1, values: undefined, settings };
  const generator = rwTransactions.generator(options, makeRandom('ranges'));
  for (let epoch = 0; epoch < 2; epoch++) {
    const all = Array.from({ length: 1_000 }, (_, nowNs): WaitingTransaction[] => {
      const draw = generator.next({ process: 0, client: 0, nowNs });
      return draw.type === 'invoke' ? [draw.invocation] : [];
    }).flat();
    const steps = all.flatMap(({ value }) => microOpsOf(value));
    expect(steps.filter(isRangeReadStep).length).toBeGreaterThan(1_000);
    expect(new Set(steps.map(([, key]) => key.length)).size).toBe(1);
    const epochs = steps.map(([, key]) => epochOfKeyNumber(Number(key.slice(1))));
    expect(new Set(epochs)).toEqual(new Set([epoch]));
    const waits = all.flatMap(({ wait }) => wait?.ms ?? []);
    expect(waits.length / all.length).toBeCloseTo(0.2, 1);
    expect([Math.min(...waits) < 10, Math.max(...waits) > 400]).toEqual([true, true]);
    expect(Math.max(...waits)).toBeLessThanOrEqual(500);
    const last = generator.finalReads().flatMap(({ value }) => microOpsOf(value));
    expect(last.some(isRangeReadStep)).toBe(false);
    const written = new Set(steps.flatMap(([kind, key]) => (kind === 'w' ? key : [])));
    expect(written.isSubsetOf(new Set(last.map(([, key]) => key)))).toBe(true);
    generator.epochs?.endEpoch();
  }
});

test('following reads cover only the keys of running or just acknowledged writes of their epoch', () => {
  const settings = { followShare: 0.5, readShare: 0.05, keys: 1024 };
  const options = { keyOps: 200, concurrency: 4, values: undefined, settings };
  const generator = rwTransactions.generator(options, makeRandom('following'));
  const running = new Map<number, WaitingTransaction>();
  const listKeys = ({ value }: WaitingTransaction, kind: string) =>
    microOpsOf(value).flatMap((step) => (step[0] === kind ? step[1] : []));
  let acknowledged: string[][] = [];
  const counts = { running: 0, acknowledged: 0, other: 0 };
  for (let i = 0; i < 2_000; i++) {
    const [process, epoch] = [i % 4, Math.floor(i / 500)];
    if (i > 0 && i % 500 === 0) generator.epochs?.endEpoch();
    const ended = running.get(process);
    running.delete(process);
    if (ended !== undefined) generator.onCompletion?.(process, ended, { type: 'ok', value: null });
    if (ended !== undefined && listKeys(ended, 'w').length > 0)
      acknowledged = [...acknowledged, listKeys(ended, 'w')].slice(-8);
    const draw = generator.next({ process, client: process, nowNs: i });
    if (draw.type !== 'invoke') continue;
    const read = listKeys(draw.invocation, 'r');
    for (const key of read) expect(epochOfKeyNumber(Number(key.slice(1)))).toBe(epoch);
    const covers = (keys: readonly string[]) => read.every((key) => keys.includes(key));
    const isRunning = running.values().some((one) => covers(listKeys(one, 'w')));
    if (listKeys(draw.invocation, 'w').length === 0)
      counts[isRunning ? 'running' : acknowledged.some(covers) ? 'acknowledged' : 'other']++;
    running.set(process, draw.invocation);
  }
  expect(Math.min(counts.running, counts.acknowledged)).toBeGreaterThan(250);
  expect(counts.other).toBeLessThan(40);
});
