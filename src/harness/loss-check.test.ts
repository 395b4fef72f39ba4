import { expect, test } from 'vitest';
import { classifyEvents, simulateRun } from '../anomalies/testing/simulated-run.ts';
import { nodeId } from '../contracts/names.ts';
import { SECOND } from '../lib/duration.ts';
import { ExposedKeys } from './exposed-keys.ts';

/** More than 32 new keys follow this fault. */
const DROPS = { fromNs: 3 * SECOND, untilNs: 4 * SECOND };
const RUN = { seed: '1', durationNs: 10 * SECOND, flaws: { drops: DROPS } };

test.each([
  ['set', 'set'],
  ['queue', 'queue'],
])('every element that a fault drops early in a %s run counts as lost', async (workload, model) => {
  const run = await simulateRun({ ...RUN, workload });
  const violations = await classifyEvents(model, run.events, run);
  expect(run.dropped.length).toBeGreaterThan(100);
  expect(new Set(violations.map(({ kind }) => kind))).toEqual(new Set(['lost-write']));
  expect(violations.reduce((sum, { count }) => sum + count, 0)).toBe(run.dropped.length);
});

test('the final reads cover the keys written during a fault or just before it, and no others', async () => {
  const run = await simulateRun({ ...RUN, workload: 'rw-register' });
  const keysOf = (f: string, fromNs: number, untilNs: number): Set<string | undefined> => {
    const events = run.events.filter((each) => each.type === 'ok' && each.f === f);
    return new Set(events.filter(({ time }) => time >= fromNs && time < untilNs).map((e) => e.key));
  };
  const read = keysOf('read', run.finalReadsNs, Infinity);
  expect(keysOf('write', DROPS.fromNs - 2 * SECOND, DROPS.untilNs).difference(read)).toEqual(
    new Set(),
  );
  expect(run.released).toContain('k0');
  expect(run.released.filter((key) => read.has(key))).toEqual([]);

  const violations = await classifyEvents('register', run.events, { ...run, hasWeakReads: true });
  const lost = violations.filter(({ kind }) => kind === 'lost-write');
  expect(lost.length).toBeGreaterThan(8);
  expect(lost.reduce((sum, { count }) => sum + count, 0)).toBeGreaterThan(run.dropped.length / 2);
});

test.each(['register', 'kv', 'set', 'counter', 'txn'])(
  'a correct store gets one final read of each key from each node: %s',
  async (workload) => {
    const { events, finalReadsNs } = await simulateRun({ seed: '2', workload, flaws: {} });
    const reads = events.filter(({ type, time }) => type === 'invoke' && time >= finalReadsNs);
    expect(reads.length).toBeGreaterThan(16);
    expect(new Set(reads.map(({ key, node }) => `${key} ${node}`)).size).toBe(reads.length);
  },
);

test('a long fault retains the newest 1,000 keys', () => {
  const released: string[] = [];
  const keys = new ExposedKeys({
    mutations: ['write'],
    nowNs: () => 60 * SECOND,
    faults: () => [{ fault: 0, name: 'kill', beganNs: 0, healedNs: null }],
    release: (key) => void released.push(key),
  });
  for (let i = 0; i < 1_002; i++) {
    keys.record({
      process: 0,
      node: nodeId('n1'),
      invocation: { f: 'write', key: `k${i}`, value: 1 },
      completion: { type: 'ok', value: 1 },
      intendedNs: i,
      invokedNs: i,
      completedNs: i,
    });
    keys.finish(`k${i}`);
  }
  const taken = keys.take();
  expect(released).toEqual(['k0', 'k1']);
  expect([taken.length, taken[0]]).toEqual([1_000, 'k1001']);
});
