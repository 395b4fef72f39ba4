import { describe, expect, test } from 'vitest';
import { bank } from '../../workloads/bank.ts';
import { buildCustomWorkload } from '../../workloads/custom.ts';
import { workloads } from '../../workloads/index.ts';
import { register } from '../../workloads/register.ts';
import { findStoreModel, InMemoryStore } from '../../workloads/testing/objects.ts';
import { microOpsOf } from '../../workloads/transactions.ts';
import type { Json } from '../../checker/index.ts';
import type { Client, Completion, Invocation } from '../contracts/client.ts';
import type { Workload } from '../contracts/workload.ts';
import { defined } from '../lib/assert.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import type { SessionOptions } from './run-options.ts';
import { runOnFakeStore } from './testing/fake-run.ts';

const LATENCY_NS = 5_000;
const LOAD = { concurrency: 10, keyOps: 200, values: undefined, ratePerSecond: 40 };
const SEEDS = ['a', 'b', 'c'];

const named = (name: string): Workload => defined(workloads.get(name), 'no such workload');

interface Pair {
  readonly operations: readonly [Invocation, Invocation];
  readonly completions: readonly [Completion, Completion];
}

/** Runs 200 operations on a correct store that responds in microseconds, and lists those that met. */
async function run(workload: Workload, options: Partial<SessionOptions> = {}) {
  const pairs: Pair[] = [];
  const sent: Invocation[] = [];
  const hasDependencies = workload.check === 'dependencies';
  const result = await runOnFakeStore([], (fake, clock) => {
    const store = new InMemoryStore({ now: () => clock.now(), isDue: () => false });
    const lists = new Map<string, Json[]>();
    const transact = ({ value }: Invocation): Json =>
      microOpsOf(value).map(([kind, key, input]) => {
        const list = lists.get(key) ?? [];
        if (kind !== 'r') lists.set(key, [...list, input]);
        return [kind, key, kind === 'r' ? list : input];
      });
    const perform = (invocation: Invocation, isSecond: boolean): Completion => {
      // This store aborts every transaction that meets another.
      if (hasDependencies && isSecond) return { type: 'fail', error: 'conflict' };
      if (hasDependencies) return { type: 'ok', value: transact(invocation) };
      const { error, ...answer } = store.perform(findStoreModel(workload), invocation);
      return error === undefined ? { type: 'ok', ...answer } : { type: 'fail', error };
    };
    let pending: readonly [Invocation, Completion] | undefined;
    let isLoaded = false;
    const invoke: Client['invoke'] = async (invocation) => {
      const first = isLoaded ? pending : undefined;
      const completion = perform(invocation, first !== undefined);
      if (isLoaded) sent.push(invocation);
      if (first)
        pairs.push({ operations: [first[0], invocation], completions: [first[1], completion] });
      pending = [invocation, completion];
      await clock.sleep(LATENCY_NS);
      pending = undefined;
      return completion;
    };
    const connect = (): Client => ({ invoke, [Symbol.asyncDispose]: async () => {} });
    return {
      target: { ...fake.createFakeTarget(), connect },
      onStage: (stage) => void (isLoaded = stage === 'run'),
      workload,
      isolation: hasDependencies || workload === bank ? 'serializable' : undefined,
      load: LOAD,
      durationNs: 5 * SECOND,
      startsRaces: true,
      ...options,
    };
  });
  return { ...result, pairs, sent, failed: result.gateFailures.map(({ gate }) => gate) };
}

const isApplied = (one: Completion): boolean => one.type === 'ok' && one.applied !== false;

const hasOneWinner = ({ completions: [first, second] }: Pair): boolean =>
  isApplied(first) && !isApplied(second);

const listRaces = (pairs: readonly Pair[], f: string): readonly Pair[] =>
  pairs.filter(({ operations: [a, b] }) => a.key === b.key && a.f === f && b.f === f);

describe('a checked open loop on a store that responds in microseconds', () => {
  test.each([...workloads.keys()])('has contention in the workload %s', async (name) => {
    for (const seed of SEEDS) {
      const { failed } = await run(named(name), { seed });
      expect(failed.filter((gate) => gate.endsWith('overlap'))).toEqual([]);
    }
  });

  test.each([
    ['register', 'cas'],
    ['kv', 'cas'],
    ['leader-election', 'cas'],
    ['kubernetes', 'update'],
    ['informer', 'update'],
    ['lock', 'acquire'],
    ['lease', 'acquire'],
    ['txn', 'txn'],
    ['bank', 'txn'],
  ])('lets two operations of %s compete, so that only one %s can succeed', async (name, f) => {
    for (const seed of SEEDS) {
      const { pairs } = await run(named(name), { seed });
      expect(listRaces(pairs, f).filter(hasOneWinner).length).toBeGreaterThan(1);
    }
  });

  test.each([
    ['queue', 'dequeue'],
    ['counter', 'incr'],
    ['set', 'add'],
    ['churn', 'write'],
  ])('starts two changes of %s together: %s', async (name, f) => {
    expect(listRaces((await run(named(name))).pairs, f).length).toBeGreaterThan(4);
  });

  test('starts two changes of a custom workload together', async () => {
    const weights = new Map([
      ['read', 4],
      ['incr', 1],
    ]);
    const drawInput = (f: string): Json => (f === 'incr' ? 1 : null);
    const custom = buildCustomWorkload(
      { name: './tally.ts', model: undefined, weights, finalRead: 'read', drawInput },
      { mutations: new Set(['incr']), firstWrite: 'incr', observesState: true },
    );
    const { pairs, failed } = await run({ ...custom, model: 'counter' });
    expect(listRaces(pairs, 'incr').length).toBeGreaterThan(4);
    expect(failed).toEqual([]);
  });

  test('draws pairs of transactions that conflict', async () => {
    const { pairs } = await run(named('write-skew'));
    const keysOf = ({ value }: Invocation): string[] => microOpsOf(value).map(([, key]) => key);
    const conflicts = pairs.filter(({ operations: [a, b] }) => keysOf(a)[0] === keysOf(b)[0]);
    expect(conflicts.length).toBeGreaterThan(40);
  });

  test('has races with two clients, at a low rate', async () => {
    const load = { ...LOAD, concurrency: 2, ratePerSecond: 4 };
    const { pairs, failed } = await run(named('rw-register'), { load });
    expect(listRaces(pairs, 'write').length).toBeGreaterThan(0);
    expect(failed).not.toContain('overlap');
  });

  test('keeps the mean rate and the share of reads, and counts latency from the due time', async () => {
    const load = { ...LOAD, ratePerSecond: 400, settings: { readShare: 0.9 } };
    const result = await run(register, { load });
    expect(result.load).toMatchObject({ neverStarted: 0, lateNs: { max: 0 } });
    expect(Math.abs(result.sent.length - 2_000)).toBeLessThanOrEqual(1);
    const reads = result.sent.filter(({ f }) => f === 'read');
    expect(reads.length / result.sent.length).toBeCloseTo(0.9, 1);
  });

  test('has the same operations for a seed, whatever the rate', async () => {
    const load = { ...LOAD, ratePerSecond: 2_000 };
    const fast = await run(register, { load, durationNs: 100 * MILLISECOND });
    expect(fast.sent.slice(0, 190)).toEqual((await run(register)).sent.slice(0, 190));
  });

  test('keeps an even pace in a measurement, and with one client', async () => {
    expect((await run(register, { startsRaces: false })).pairs).toEqual([]);
    const alone = await run(register, { load: { ...LOAD, concurrency: 1 } });
    expect(alone.load?.lateNs.max).toBe(0);
    expect(alone.failed).toEqual([]);
  });
});
