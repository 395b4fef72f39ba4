import { setImmediate as settle } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import type { HistoryEvent, Json } from '../../../checker/index.ts';
import { namedWorkloads } from '../../../workloads/index.ts';
import { InMemoryStore } from '../../../workloads/testing/objects.ts';
import type { Completion, Invocation } from '../../contracts/client.ts';
import type { Target } from '../../contracts/target.ts';
import { LARGE_SHARE_SETTING } from '../../contracts/workload.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { checkHistoryLinearizability } from '../../sim/search/verdict.ts';
import { WrittenTypeTracker } from '../file/values.ts';
import { makeLargeValue } from './codec.ts';
import { chooseLargeShare, LargeValueSender } from './sender.ts';

const KIB_64 = 64 * 1024;
const LOAD = { keyOps: 20, concurrency: 1, values: undefined, settings: { largeShare: 0.3 } };
const OFFERING = [...namedWorkloads.values()]
  .filter(({ settings }) => settings?.includes(LARGE_SHARE_SETTING))
  .map(({ name }) => name);

interface Store extends Pick<Target, 'valueBytesMax'> {
  readonly intercept?: (invocation: Invocation, index: number) => Completion | undefined;
  readonly alter?: (result: Json, key: string) => Json;
  readonly operations?: number;
  readonly intervalNs?: number;
  readonly settings?: Readonly<Record<string, number>>;
}

const getWorkload = (name: string) => defined(namedWorkloads.get(name), 'a workload');
const sizeOf = (value: Json): number => JSON.stringify(value).length;
const truncate = (value: Json): Json => (typeof value === 'string' ? value.slice(0, 65535) : value);

/** Runs a workload with one client against a store in memory. */
async function run(name: string, store: Store = {}) {
  const { operations = 400, intervalNs = SECOND, valueBytesMax } = store;
  const workload = getWorkload(name);
  const memory = new InMemoryStore({ now: () => 0, isDue: () => false });
  const sizes: number[] = [];
  const notes: string[] = [];
  const events: HistoryEvent[] = [];
  let index = 0;
  const target: Target = {
    name: 'memory',
    readModes: [],
    functions: workload.functions,
    hasCustomClients: true,
    valueBytesMax,
    promises: () => ({ consistency: 'linearizable' }),
    resolveSettings: (settings) => settings,
    probe: async () => ({}),
    connect: () => ({
      async invoke(invocation) {
        const intercepted = store.intercept?.(invocation, index);
        if (intercepted !== undefined) return intercepted;
        const { value, applied = true } = memory.perform(workload.model, invocation);
        sizes.push(sizeOf(value));
        return {
          type: 'ok',
          value: store.alter === undefined ? value : store.alter(value, invocation.key ?? ''),
          applied,
        };
      },
      [Symbol.asyncDispose]: async () => {},
    }),
  };
  const sender = new LargeValueSender(
    { target, workload, load: { ...LOAD, settings: store.settings ?? LOAD.settings } },
    { seed: '1', now: () => index * intervalNs, note: (text) => notes.push(text) },
  );
  const options = { readMode: '', model: workload.model, inSessions: false };
  const client = sender.wrapTarget(target).connect('', options);
  const generator = workload.generator(LOAD, makeRandom('1'));
  for (; index < operations; index++) {
    const draw = generator.next({ process: index, client: 0, nowNs: index });
    if (draw.type !== 'invoke') throw new Error('the workload has no operation');
    const completion = await client.invoke(draw.invocation, SECOND);
    generator.onCompletion?.(index, draw.invocation, completion);
    const event = { ...draw.invocation, process: index, time: index };
    events.push({ ...event, index: events.length, type: 'invoke' });
    events.push({ ...event, index: events.length, ...completion });
    await settle();
  }
  const [log = ''] = sender.finish();
  const sent = Number(/large values: (\d+) sent/.exec(log)?.[1] ?? 0);
  return { events, sizes, notes, sent, verdict: checkHistoryLinearizability(name, events) };
}

test('only workloads with unique values of a free form offer large values', () => {
  expect(OFFERING.join(' ')).toBe(
    'register rw-register sessions kv txn append set queue churn put-delete write-delete',
  );
});

describe.each(OFFERING)('%s with large values', (name) => {
  test('passes on a correct store, with a short history and bounded responses', async () => {
    const { events, sizes, notes, sent, verdict } = await run(name);
    expect([verdict.valid, notes]).toEqual([true, []]);
    expect(sent).toBeGreaterThan(3);
    expect(sizes.filter((size) => size > KIB_64).length).toBeGreaterThan(sent);
    expect(Math.max(...sizes)).toBeLessThan(170 * 1024);
    expect(Math.max(...events.map(({ value }) => sizeOf(value)))).toBeLessThan(200);
  });

  test('reports a corrupted value briefly', async () => {
    const alter = (value: Json, key: string): Json =>
      key.length > 9
        ? value
        : JSON.parse(JSON.stringify(value).replace(/(gongLarge.{99})./, '$1#'));
    const { events, verdict } = await run(name, { alter });
    expect(verdict.valid).toBe(false);
    expect(JSON.stringify(events)).toMatch(/large value \w+, corrupted at byte 108 of \d+/);
  });
});

test.each<[string, () => Completion]>([
  ['a failure', () => ({ type: 'fail', error: 'value too long' })],
  ['an unknown outcome', () => ({ type: 'info', error: 'status 413' })],
  ['an exception', () => defined<Completion>(undefined, 'not a number')],
])('a store that refuses with %s gets a note, and the history stays clean', async (_, refuse) => {
  const { events, notes, verdict } = await run('register', {
    intercept: ({ value }) => (sizeOf(value) > 100 ? refuse() : undefined),
  });
  expect(notes).toEqual([expect.stringContaining('register sends no large values: in a test')]);
  expect(new Set(events.map(({ type }) => type))).toEqual(new Set(['invoke', 'ok']));
  expect(verdict.valid).toBe(true);
});

test('large values stop if the store begins to refuse them, but survive an outage', async () => {
  const refusing = (isDown: (index: number) => boolean): Store => ({
    intercept: ({ value }, index) =>
      isDown(index) && sizeOf(value) > 100 ? { type: 'fail', error: 'full' } : undefined,
  });
  const full = await run(
    'rw-register',
    refusing((index) => index > 50),
  );
  expect(full.notes).toEqual([expect.stringContaining('sends no more large values')]);
  const outage = await run(
    'rw-register',
    refusing((index) => index > 50 && index < 80),
  );
  expect(outage.notes).toEqual([]);
});

test('a wrong result is a violation unless it shows a client that handles only integers', async () => {
  expect((await run('rw-register', { alter: truncate })).verdict.valid).toBe(false);
  const integers = await run('rw-register', {
    alter: (value) => (typeof value === 'string' ? 0 : value),
  });
  expect([integers.verdict.valid, integers.sent]).toEqual([true, 0]);
  expect(integers.notes).toEqual([expect.stringContaining('declare valueBytesMax')]);
  const declared = await run('rw-register', { alter: truncate, valueBytesMax: 1e6 });
  expect(declared.verdict.illegal?.sentence).toContain('truncated at byte 65535');
  expect((await run('put-delete', { alter: truncate })).verdict.valid).toBe(false);
});

test('values stay below a declared limit, also after appends', async () => {
  const limited = await run('kv', { alter: truncate, valueBytesMax: 65535 });
  expect([limited.verdict.valid, limited.sent > 3]).toEqual([true, true]);
  const tiny = await run('kv', { valueBytesMax: 255 });
  expect(Math.max(...tiny.sizes)).toBeLessThan(255);
  expect(tiny.notes).toEqual([expect.stringContaining('a limit of 255 bytes')]);
});

test('the rate and the number of large values are limited', async () => {
  const fast = await run('rw-register', { operations: 1000, intervalNs: MILLISECOND });
  expect(fast.sent).toBeLessThanOrEqual(11);
  expect((await run('rw-register', { operations: 10_000 })).sent).toBe(400);
});

test('a hunt sets the share only for a cluster that Gong starts, and where it can work', () => {
  const base = {
    target: {},
    workload: getWorkload('register'),
    load: LOAD,
    clusterKind: { startsNodes: true },
  };
  expect(chooseLargeShare(base)).toBe(0.005);
  for (const change of [
    { clusterKind: { startsNodes: false } },
    { workload: getWorkload('counter') },
    { target: { valueBytesMax: 8 } },
    { load: { ...LOAD, values: 5 } },
  ])
    expect(chooseLargeShare({ ...base, ...change })).toBeUndefined();
});

test('a large value does not hide a client that returns numbers as strings', () => {
  const written = new WrittenTypeTracker();
  const { text } = makeLargeValue(2, 1, 100);
  written.recordWrittenValue([1, text]);
  expect([text, '1'].map((one) => written.describeUnwrittenType(one))).toEqual([
    undefined,
    expect.stringContaining('a string value'),
  ]);
});

test.each<[string, (text: string) => Json]>([
  ['drops long strings', (text) => (text.length > 4096 ? null : text)],
  ['keeps 32 characters', (text) => text.slice(0, 32)],
])('a store that %s has a violation, although it declares no limit', async (_, change) => {
  const alter = (value: Json): Json => (typeof value === 'string' ? change(value) : value);
  expect((await run('rw-register', { alter })).verdict.valid).toBe(false);
});

test('a hunt sends strings only to a target file that declares or receives them', () => {
  const target = { hasCustomClients: true };
  const base = {
    target,
    workload: getWorkload('set'),
    load: LOAD,
    clusterKind: { startsNodes: true },
  };
  expect(chooseLargeShare(base)).toBeUndefined();
  expect(chooseLargeShare(base, [getWorkload('kv')])).toBe(0.005);
  expect(chooseLargeShare({ ...base, target: { ...target, valueBytesMax: 1e6 } })).toBe(0.005);
});

test('a fill writes its size at any rate, beyond the usual number of large values, and no more', async () => {
  let bytes = 0;
  const intercept: Store['intercept'] = ({ f, key = '', value }) => {
    // The keys of the probe are longer.
    if (f === 'write' && key.length < 9 && sizeOf(value) > 100) bytes += sizeOf(value) - 2;
    return undefined;
  };
  const store = { intercept, intervalNs: 1, operations: 15_000, settings: { fillMiB: 40 } };
  const { sent, notes, verdict } = await run('rw-register', store);
  expect([sent, bytes, notes, verdict.valid]).toEqual([512, 40 * 1024 ** 2, [], true]);
});

test('a fill that the load does not complete has a note', async () => {
  const { notes } = await run('rw-register', { operations: 300, settings: { fillMiB: 40 } });
  expect(notes).toEqual([expect.stringContaining('before it had written all of workload.fillMiB')]);
});
