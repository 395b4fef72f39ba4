import { describe, expect, test } from 'vitest';
import {
  checkHistory,
  checkKey,
  checkTransactions,
  JsonlReader,
  MODELS,
  openColumns,
  pair,
  Table,
  TransactionReader,
  type Operation,
} from '../../../../checker/index.ts';
import { defined } from '../../../lib/assert.ts';
import { REGISTER_VIOLATIONS, type HistoryOptions } from './simulated-object.ts';
import { generateHistory } from './history.ts';
import { buildBenchmarkRows, buildHardRows, buildJsonFieldOrderRows } from './rows.ts';

const UNLIMITED = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: Infinity };
const CAS_REGISTER = defined(MODELS.get('cas-register'), 'a model');
const SEEDS = Array.from({ length: 10 }, (_, seed) => seed);

function operationsOf(options: HistoryOptions): readonly Operation[] {
  const reader = new JsonlReader();
  const text = [...generateHistory(options)].join('');
  const { events, error } = reader.push(new TextEncoder().encode(text));
  expect(error).toBeUndefined();
  const paired = pair(events);
  if (!paired.ok) throw new Error(paired.error.message);
  return paired.history.operations;
}

function isLinearizable(options: HistoryOptions, model: string): boolean | 'unknown' {
  const known = defined(MODELS.get(model), `a model ${model}`);
  return checkKey(operationsOf(options), known, UNLIMITED).valid;
}

describe.each([
  ['unique values', 'cas-register', { object: 'register' }],
  ['unique values, CAS', 'cas-register', { object: 'register', casShare: 0.3 }],
  ['few values, CAS', 'cas-register', { object: 'register', casShare: 0.3, values: 4 }],
  [
    'few values, CAS observed',
    'cas-register',
    { object: 'register', casShare: 0.5, values: 3, isCasObserved: true },
  ],
  ['crashes', 'cas-register', { object: 'register', casShare: 0.3, values: 5, crashRate: 0.05 }],
  ['a queue', 'queue', { object: 'queue' }],
  ['a stack', 'stack', { object: 'stack' }],
  ['a queue that reorders', 'queue', { object: 'queue', isReordered: true }],
  ['a stack that reorders', 'stack', { object: 'stack', isReordered: true }],
  ['put, get and delete', 'kv', { object: 'kv' }],
  ['a set', 'set', { object: 'set', readShare: 0.05 }],
  ['a lock', 'mutex', { object: 'lock' }],
] as const)('a generated history with %s', (_, model, shape) => {
  const common = { ...shape, operations: 150, clients: 4 };

  test('it is linearizable unless a violation is planted', () => {
    for (const seed of SEEDS) {
      expect({ seed, valid: isLinearizable({ ...common, seed }, model) }).toEqual({
        seed,
        valid: true,
      });
      const planted = { ...common, seed, operations: 400, violationAt: 0.3 };
      expect({ seed, valid: isLinearizable(planted, model) }).toEqual({ seed, valid: false });
    }
  });

  test('it is the same for the same seed', () => {
    const text = (seed: number): string => [...generateHistory({ ...common, seed })].join('');
    expect(text(7)).toBe(text(7));
    expect(text(7)).not.toBe(text(8));
  });
});

test.each(REGISTER_VIOLATIONS)(
  'the general search rejects a history with planted %s, and only then',
  (violation) => {
    const shape = {
      object: 'register',
      casShare: 0.3,
      values: 5,
      crashRate: 0.02,
      clients: 4,
    } as const;
    const search = (options: HistoryOptions): boolean | 'unknown' =>
      checkKey(operationsOf(options), CAS_REGISTER, UNLIMITED, { engine: 'wgl' }).valid;
    for (const seed of SEEDS) {
      const options = { ...shape, seed, violation, operations: 400 };
      expect([seed, search(options), search({ ...options, violationAt: 0.3 })]).toEqual([
        seed,
        true,
        false,
      ]);
    }
  },
);

test.each(buildHardRows(1))('$name is refuted by counting', ({ samples }) => {
  const { options } = defined(samples[0], 'a sample');
  // The deadline has passed, so neither a search nor a counterexample is possible.
  const budget = { ...UNLIMITED, now: () => 1e12, deadlineNs: 0 };
  const verdict = checkKey(operationsOf({ ...options, operations: 10_000 }), CAS_REGISTER, budget);
  expect(verdict).toMatchObject({ valid: false, engine: 'zones', writeShortage: {} });
});

test.each(['table', 'table of events'] as const)(
  'a history generated as a CSV %s has the same operations as in JSON Lines',
  (layout) => {
    const options = { object: 'register', seed: 1, operations: 500, clients: 3, keys: 2 } as const;
    const reader = openColumns('csv', {});
    const text = [...generateHistory({ ...options, crashRate: 0.05, layout })].join('');
    expect(reader.push(new TextEncoder().encode(text))).toBeUndefined();
    const read = reader.finish();
    if (!read.ok) throw new Error(read.error.message);
    const what = ({ f, key, input, output, outcome }: Operation): string =>
      JSON.stringify([f, key, input, output, outcome]);
    expect(new Table(read.history.columns).operations().map(what)).toEqual(
      operationsOf({ ...options, crashRate: 0.05 }).map(what),
    );
  },
);

test('a planted violation affects exactly one key of a generated history', () => {
  const options = { object: 'register', seed: 3, operations: 2000, clients: 3, keys: 5 } as const;
  const operations = operationsOf({ ...options, violationAt: 0.5 });
  const { keys } = checkHistory(operations, defined(MODELS.get('register'), 'it'), UNLIMITED);
  expect(keys.map(({ key, valid }) => `${key} ${valid}`).toSorted()).toEqual([
    'k0 true',
    'k1 true',
    'k2 false',
    'k3 true',
    'k4 true',
  ]);
});

test('a generated history has crashed operations, some of which take effect', () => {
  const operations = operationsOf({
    object: 'register',
    seed: 1,
    operations: 2000,
    clients: 5,
    crashRate: 0.1,
  });
  const crashed = operations.filter(({ outcome }) => outcome === 'info');
  expect(crashed.length).toBeGreaterThan(100);
  const written = new Set(crashed.filter(({ f }) => f === 'write').map(({ input }) => input));
  const seen = operations.filter(({ f, output }) => f === 'read' && written.has(output));
  expect(seen.length).toBeGreaterThan(20);
});

test('generated transactions are strictly serializable, unless a violation is planted', () => {
  const keeps = (violationAt?: number): boolean | undefined => {
    const planted = violationAt === undefined ? {} : { violationAt };
    const common = { object: 'transactions', seed: 1, operations: 2000, clients: 8 } as const;
    const reader = new TransactionReader();
    for (const text of generateHistory({ ...common, ...planted })) {
      expect(reader.push(new TextEncoder().encode(text))).toBeUndefined();
    }
    const read = reader.finish();
    const verdict = read.ok ? checkTransactions(read.history) : read.error;
    return 'levels' in verdict ? verdict.levels['strict-serializable'] : undefined;
  };
  expect(keeps()).toBe(true);
  expect(keeps(0.5)).toBe(false);
});

test('the rows of the checker benchmark have unique names', () => {
  const names = [...buildBenchmarkRows(1), ...buildJsonFieldOrderRows(1)].map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
});

test('a history generated in a foreign JSON layout has the same events, plus unknown fields', () => {
  const [row] = buildJsonFieldOrderRows(1);
  const { layout, ...own } = { ...defined(row, 'a row').options, operations: 50, keys: 2 };
  const eventsOf = (options: HistoryOptions): readonly Record<string, unknown>[] =>
    [...generateHistory(options)]
      .join('')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
  const others = eventsOf({ ...own, layout: defined(layout, 'a layout') });
  const { host, request } = defined(others[0], 'an event');
  expect([typeof host, typeof request]).toEqual(['string', 'object']);
  expect(others).toEqual(eventsOf(own).map((event) => ({ ...event, host, request })));
});
