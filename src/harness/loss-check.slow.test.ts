import { expect, test } from 'vitest';
import {
  classifyEvents,
  type SimulatedRun,
  type SimulatedStoreBugs,
  simulateRun,
} from '../analysis/anomalies/testing/simulated-run.ts';
import { measureEvents } from '../analysis/staleness/testing/measure-steps.ts';
import { nodeId } from '../contracts/names.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { AtRiskKeyRetainer } from './exposed-keys.ts';
import { KeySample } from './key-sample.ts';

/** The workload uses more than 32 new keys after this fault. */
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

test('the final reads cover the keys written during a fault or just before it, and no released key', async () => {
  const run = await simulateRun({ ...RUN, workload: 'rw-register' });
  const keysOf = (f: string, fromNs: number, untilNs: number): Set<string | undefined> => {
    const events = run.events.filter((each) => each.type === 'ok' && each.f === f);
    return new Set(events.filter(({ time }) => time >= fromNs && time < untilNs).map((e) => e.key));
  };
  const read = keysOf('read', run.finalReadsNs, Infinity);
  expect(keysOf('write', DROPS.fromNs - 2 * SECOND, DROPS.untilNs).difference(read)).toEqual(
    new Set(),
  );
  expect(run.released.length).toBeGreaterThan(16);
  expect(run.released.filter((key) => read.has(key))).toEqual([]);

  const violations = await classifyEvents('register', run.events, { ...run, hasWeakReads: true });
  const lost = violations.filter(({ kind }) => kind === 'lost-write');
  expect(lost.length).toBeGreaterThan(8);
  expect(lost.reduce((sum, { count }) => sum + count, 0)).toBeGreaterThan(run.dropped.length / 2);
});

test.each(['register', 'kv', 'set', 'counter', 'txn'])(
  'the %s workload reads each key of a correct store once per node at the end',
  async (workload) => {
    const { events, finalReadsNs } = await simulateRun({ seed: '2', workload, flaws: {} });
    const reads = events.filter(({ type, time }) => type === 'invoke' && time >= finalReadsNs);
    expect(reads.length).toBeGreaterThan(16);
    expect(new Set(reads.map(({ key, node }) => `${key} ${node}`)).size).toBe(reads.length);
  },
);

async function weakKinds(model: string, run: SimulatedRun): Promise<readonly string[]> {
  const violations = await classifyEvents(model, run.events, { ...run, hasWeakReads: true });
  return violations.map(({ kind }) => kind);
}

const MODEL_OF = [
  ['rw-register', 'register'],
  ['kv', 'kv'],
  ['set', 'set'],
  ['counter', 'counter'],
];

test.each([
  [400 * MILLISECOND, 'lost-write'],
  [6 * SECOND, 'other'],
])(
  'slow final reads (%d ns) do not make a lost write look like a stale read',
  async (finalReadNs, kind) => {
    const flaws = { drops: { fromNs: 0, untilNs: Infinity }, finalReadNs };
    const run = await simulateRun({
      seed: '3',
      workload: 'rw-register',
      durationNs: 3 * SECOND,
      flaws,
    });
    expect(await weakKinds('register', run)).toContain(kind);
  },
);

test.each(MODEL_OF)(
  'the %s workload detects an early lost write in a run without faults',
  async (workload, model) => {
    const flaws = { drops: { fromNs: 0, untilNs: SECOND }, dropsWithoutFault: true };
    const run = await simulateRun({ ...RUN, workload, durationNs: 6 * SECOND, flaws });
    expect(await weakKinds(model, run)).toContain('lost-write');
  },
);

test.each(MODEL_OF)(
  'the %s workload rereads at most 32 retired keys of a correct store',
  async (workload) => {
    const run = await simulateRun({
      ...RUN,
      workload,
      durationNs: 6 * SECOND,
      flaws: { timeoutRate: 0.03 },
    });
    expect(run.released.length).toBeGreaterThan(16);
    const reads = run.events.filter(
      ({ type, time }, i) => type === 'invoke' && time - i >= run.finalReadsNs,
    );
    expect(reads.length).toBeLessThanOrEqual(run.plannedReads + 2 * 32);
  },
);

test.each([...MODEL_OF, ['lin-kv', 'cas-register'], ['queue', 'queue'], ['txn', 'txn-kv']])(
  'the %s workload detects that old keys disappear in a run without faults',
  async (workload, model) => {
    const run = await simulateRun({ ...RUN, workload, flaws: { expiryNs: 7 * SECOND } });
    expect(await weakKinds(model, run)).toContain('lost-write');
    const final = run.events.filter(({ time }, i) => time - i >= run.finalReadsNs);
    expect(final.filter(({ key = '' }) => run.released.includes(key))).toEqual([]);
  },
);

test('writes that become visible after a fixed lag are classified as stale, not lost', async () => {
  const flaws = { lagNs: 3_500 * MILLISECOND };
  const kinds = await weakKinds(
    'register',
    await simulateRun({ seed: '4', workload: 'rw-register', flaws }),
  );
  expect(new Set(kinds).difference(new Set(['stale-or-lost']))).toEqual(new Set(['stale-read']));
});

test.each([
  ...MODEL_OF,
  ['register', 'cas-register'],
  ['append', 'append-list'],
  ['txn', 'txn-kv'],
])('the %s workload proves a rollback although reads may be stale', async (workload, model) => {
  const run = await simulateRun({ seed: '5', workload, flaws: { rollsBack: true } });
  const kinds = await weakKinds(model, run);
  expect(kinds).toContain('dirty-read');
  expect(kinds).not.toContain('lost-write');
});

test.each([
  ['register', 'cas-register'],
  ['staleness', 'cas-register'],
  ['kv', 'kv'],
])(
  'the staleness of the %s workload distinguishes a rollback from stale reads',
  async (workload, model) => {
    const missingKinds = async (flaws: SimulatedStoreBugs): Promise<readonly string[]> => {
      const { events, finalReadsNs } = await simulateRun({ seed: '6', workload, flaws });
      return measureEvents(model, events, finalReadsNs).missingWrites.map(({ kind }) => kind);
    };
    expect(await missingKinds({ rollsBack: true })).toEqual(['rolled-back']);
    expect(await missingKinds({ staleRate: 0.6, timeoutRate: 0.2 })).toEqual([]);
  },
);

test('a lost write does not prolong the wait for replicas to converge', async () => {
  const flaws = { drops: { fromNs: 0, untilNs: Infinity } };
  const { events, finalReadsNs } = await simulateRun({ seed: '4', workload: 'rw-register', flaws });
  expect(events.at(-1)?.time).toBeLessThan(finalReadsNs + 4 * SECOND);
});

test('the repeated reads of a lost write become rarer while nothing changes', async () => {
  const flaws = { drops: { fromNs: 0, untilNs: Infinity } };
  const countReads = async (convergeNs: number): Promise<number> => {
    const run = await simulateRun({ seed: '4', workload: 'rw-register', flaws, convergeNs });
    expect(run.events.at(-1)?.time).toBeGreaterThan(run.finalReadsNs + convergeNs);
    expect(await weakKinds('register', run)).toContain('lost-write');
    return run.events.filter(({ time }, i) => time - i >= run.finalReadsNs).length;
  };
  expect(await countReads(16 * SECOND)).toBeLessThan(2 * (await countReads(2 * SECOND)));
});

test('the keys suspected of a lost write are a bounded, even sample of the whole run', () => {
  const released: string[] = [];
  const suspects = new KeySample(256, (key) => void released.push(key));
  for (let i = 0; i < 1_000; i++) suspects.retainOrReleaseKey(`k${i}`, 1);
  expect(suspects.keys).toEqual(Array.from({ length: 250 }, (_, i) => `k${4 * i}`));
  expect(new Set(released).size).toBe(750);
});

test('a long fault retains only the newest 1,000 keys for the final reads', () => {
  const released: string[] = [];
  const keys = new AtRiskKeyRetainer({
    mutations: ['write'],
    nowNs: () => 60 * SECOND,
    faults: () => [{ fault: 0, name: 'kill', beganNs: 0, healedNs: null }],
    release: (key) => void released.push(key),
  });
  for (let i = 0; i < 1_002; i++) {
    keys.trackKeyUsage({
      process: 0,
      node: nodeId('n1'),
      invocation: { f: 'write', key: `k${i}`, value: 1 },
      completion: { type: 'ok', value: 1 },
      intendedNs: i,
      invokedNs: i,
      completedNs: i,
    });
    keys.finishKey(`k${i}`);
  }
  const taken = keys.takeRetainedKeys();
  expect(released).toEqual(['k0', 'k1']);
  expect([taken.length, taken[0]]).toEqual([1_000, 'k1001']);
});

test('a lag within the allowed time is no loss, although the reads make no progress', async () => {
  const run = await simulateRun({
    seed: '4',
    workload: 'rw-register',
    durationNs: 100 * MILLISECOND,
    flaws: { lagNs: 12 * SECOND },
    convergeNs: 14 * SECOND,
  });
  expect(await weakKinds('register', run)).not.toContain('lost-write');
});

test.each(['1', '2', '3'])(
  'the violations and the staleness report count the same stale reads (seed %s)',
  async (seed) => {
    const run = await simulateRun({
      seed,
      workload: 'register',
      flaws: { lagNs: 30 * MILLISECOND },
    });
    const violations = await classifyEvents('cas-register', run.events, {
      ...run,
      hasWeakReads: true,
    });
    const { stale } = measureEvents('cas-register', run.events, run.finalReadsNs);
    expect(violations.reduce((sum, { count }) => sum + count, 0)).toBe(stale.length);
  },
);
