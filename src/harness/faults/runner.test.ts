import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { kill } from '../../../nemesis/kill.ts';
import { partition } from '../../../nemesis/partition.ts';
import { pause } from '../../../nemesis/pause.ts';
import type { Json } from '../../../checker/index.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import type { Nemesis, PlannedFault } from '../../contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import type { ClusterEvent } from '../../results/cluster-log.ts';
import { VictimOperationCounter } from './victim-operations.ts';
import type { StartedOperation } from '../interpreter/ports.ts';
import { NemesisRunner, type NemesisRunnerOptions } from './runner.ts';
import { ClusterStatusPoller } from '../observer.ts';
import { FAKE_ELECTION_NS, FakeStore } from '../testing/fake-store.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';

interface NemesisEvent {
  readonly time: number;
  readonly f: string;
  readonly value: { readonly [key: string]: Json };
}

function setUp(plan: readonly PlannedFault[], change: Partial<NemesisRunnerOptions> = {}) {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 5);
  const history: NemesisEvent[] = [];
  const events: ClusterEvent[] = [];
  const observer = new ClusterStatusPoller({
    pidOf: () => undefined,
    onProbe: () => {},
    clock,
    nodes: store.nodes,
    probe: async (node) => store.status(node),
    record: () => undefined,
  });
  const windows = new VictimOperationCounter();
  const runner = new NemesisRunner({
    clock,
    cluster: store.cluster(),
    nemeses: new Map([kill, partition, pause].map((one) => [one.kind, one])),
    plan,
    observer,
    recordEvent: (f, value) => {
      history.push({ time: clock.now(), f, value: value as NemesisEvent['value'] });
      return clock.now();
    },
    log: (event) => void events.push(event),
    windows,
    electionTimeoutNsMax: FAKE_ELECTION_NS,
    beganNs: 0,
    latestNs: 1_000 * SECOND,
    ...change,
  });
  const stop = new AbortController();
  const run = async (): Promise<readonly FaultRecord[]> => {
    const ended = new AbortController();
    const observing = observer.run(ended.signal);
    const work = runner.run(stop.signal).finally(() => ended.abort());
    await clock.drive(Promise.all([work, observing]));
    return runner.listFaultRecords();
  };
  return { clock, store, history, events, observer, windows, runner, run, stop };
}

function plannedFault(kind: string, shape: string, atMs: number, durationMs: number): PlannedFault {
  const [atNs, durationNs] = [atMs * MILLISECOND, durationMs * MILLISECOND];
  return { kind, shape, atNs, durationNs, seed: `${kind}${atMs}` };
}

test('the history records the start of a fault with its victims, and then its heal', async () => {
  const { run, history, store } = setUp([plannedFault('partition', 'one', 1_000, 2_000)]);
  await run();
  expect(history).toMatchObject([
    {
      time: 1_000 * MILLISECOND,
      f: 'partition',
      value: { phase: 'start', fault: 0, shape: 'one' },
    },
    { time: 3_000 * MILLISECOND, f: 'partition', value: { phase: 'heal', fault: 0 } },
  ]);
  const { victims, groups } = history[0]?.value ?? {};
  expect(Array.isArray(groups) ? groups[0] : undefined).toEqual(victims);
  expect(store.activePartitionCount).toBe(0);
});

test('a leader partition lasts until two seconds after a new leader is elected', async () => {
  const { run } = setUp([plannedFault('partition', 'leader-minority', 1_000, 100)]);
  const [record] = await run();
  expect(record).toMatchObject({
    outcome: 'injected',
    leader: 'n1',
    election: { term: 2, termBefore: 1 },
  });
  const injected = record as Extract<FaultRecord, { outcome: 'injected' }>;
  const electedNs = injected.election?.atNs ?? NaN;
  expect(electedNs - injected.startedNs).toBeGreaterThanOrEqual(FAKE_ELECTION_NS);
  expect(injected.healedNs - electedNs).toBe(2 * SECOND);
  expect(injected.victims).toHaveLength(2);
  expect(injected.victims).not.toContain(injected.election?.node);
});

test('a leader fault heals after five election timeouts if no election occurs', async () => {
  const { run, store } = setUp([plannedFault('kill', 'leader', 1_000, 100)]);
  store.blocksElections = true;
  const [record] = await run();
  expect(record).toMatchObject({
    election: null,
    startedNs: SECOND,
    healedNs: SECOND + 5 * FAKE_ELECTION_NS,
  });
});

/** Builds an operation that was sent to a node and has no response yet. */
const sent = (node: NodeId, invokedNs: number): StartedOperation => ({
  process: 0,
  node,
  invocation: { f: 'read', value: null },
  intendedNs: invokedNs,
  invokedNs,
});

test('a short fault is extended until a waiting client shows that it works', async () => {
  const { run, clock, windows, store } = setUp([plannedFault('pause', 'all', 1_000, 200)]);
  // The operation starts after the planned end of the fault.
  const sentNs = 1_500 * MILLISECOND;
  const operation = sent(nodeId('n2'), sentNs);
  void clock.sleep(sentNs).then(() => windows.markOperationInFlight(operation));
  const [record] = await run();
  const { healedNs, durationNs } = record as Extract<FaultRecord, { outcome: 'injected' }>;
  // The operation waited long enough for the gate, even if the fault is repeated 100 ms early.
  const waitedNs = healedNs - sentNs;
  expect(waitedNs - 100 * MILLISECOND).toBeGreaterThan((healedNs - SECOND) / 4);
  expect(waitedNs).toBeLessThan(600 * MILLISECOND);
  expect(durationNs).toBe(healedNs - SECOND);
  expect(store.activeImpairmentCount).toBe(0);
});

test('a short partition is not extended if clients on both sides are already waiting', async () => {
  const { run, windows, clock, store } = setUp([plannedFault('partition', 'one', 1_000, 400)]);
  void clock
    .sleep(900 * MILLISECOND)
    .then(() =>
      store.nodes.forEach((node) => windows.markOperationInFlight(sent(node, clock.now()))),
    );
  expect(await run()).toMatchObject([{ durationNs: 400 * MILLISECOND }]);
});

test('a fault that no client notices heals after five election timeouts', async () => {
  const { run } = setUp([plannedFault('pause', 'one', 1_000, 200)]);
  expect(await run()).toMatchObject([{ durationNs: 5 * FAKE_ELECTION_NS }]);
});

test('a killed leader stays down until another node leads, and then restarts with a new pid', async () => {
  const { run, store } = setUp([plannedFault('kill', 'leader', 1_000, 100)]);
  const [record] = await run();
  expect(record).toMatchObject({ election: { node: 'n2' }, victims: ['n1'] });
  const { processes } = record as Extract<FaultRecord, { outcome: 'injected' }>;
  expect(processes).toMatchObject([{ node: 'n1', pidBefore: 100, pidAfter: 105 }]);
  expect(store.downNodes).toEqual([]);
});

test('an extended fault delays the next fault, so that they do not overlap', async () => {
  const { run, history } = setUp([
    plannedFault('partition', 'leader', 1_000, 500),
    plannedFault('partition', 'one', 2_000, 500),
    plannedFault('kill', 'one', 20_000, 500),
  ]);
  await run();
  const phases = history.map(({ value }) => [value['phase'], value['fault']]);
  expect(phases).toEqual(
    [0, 1, 2].flatMap((fault) => [
      ['start', fault],
      ['heal', fault],
    ]),
  );
  const at = history.map(({ time }) => time / MILLISECOND);
  // The planned gap of half a second is preserved, and the third fault is on time again.
  expect((at[2] ?? 0) - (at[1] ?? 0)).toBe(500);
  expect(at[4]).toBe(20_000);
});

test('a leader fault waits until a leader is known, and is not injected when none appears', async () => {
  const late = setUp([plannedFault('kill', 'leader', 1_000, 500)]);
  for (const node of late.store.nodes) late.store.unresponsive.add(node);
  void late.clock.sleep(4 * SECOND).then(() => late.store.unresponsive.clear());
  const [record] = await late.run();
  expect(record).toMatchObject({ outcome: 'injected', victims: ['n1'] });
  expect(late.history[0]?.time).toBeGreaterThanOrEqual(4 * SECOND);

  const never = setUp([plannedFault('kill', 'leader', 1_000, 500)]);
  for (const node of never.store.nodes) never.store.unresponsive.add(node);
  expect(await never.run()).toMatchObject([{ outcome: 'unresolved', waitedNs: 10 * SECOND }]);
  expect(never.history).toEqual([]);
});

test('an abort heals the active fault immediately and skips the remaining ones', async () => {
  const { run, stop, clock, store, runner } = setUp([
    plannedFault('kill', 'one', 1_000, 5_000),
    plannedFault('partition', 'one', 10_000, 5_000),
  ]);
  void clock.sleep(2 * SECOND).then(() => {
    expect(store.downNodes).toHaveLength(1);
    expect(runner.activeFaults[0]?.kind).toBe('kill');
    stop.abort();
  });
  const records = await run();
  expect(records.map(({ outcome }) => outcome)).toEqual(['injected', 'skipped']);
  expect(store.downNodes).toEqual([]);
  expect(runner.activeFaults).toEqual([]);
  expect(clock.now()).toBeLessThan(3 * SECOND);
});

test('a fault that does not take effect fails the run with the reason', async () => {
  const broken: Nemesis = {
    ...partition,
    inject: () => Promise.reject(new Error('proxy is gone')),
  };
  const { run, history } = setUp([plannedFault('partition', 'one', 1_000, 500)], {
    nemeses: new Map([['partition', broken]]),
  });
  await expect(run()).rejects.toMatchObject({
    kind: 'infrastructure',
    code: 'GONG-E034',
    why: 'proxy is gone',
  });
  expect(history).toEqual([]);
});

test('a fault that does not heal fails the run with the reason', async () => {
  const unhealing: Nemesis = {
    ...kill,
    inject: async () => ({ [Symbol.asyncDispose]: () => Promise.reject(new Error('port taken')) }),
  };
  const { run } = setUp([plannedFault('kill', 'one', 1_000, 500)], {
    nemeses: new Map([['kill', unhealing]]),
  });
  await expect(run()).rejects.toMatchObject({
    code: 'GONG-E034',
    message: 'fault 1 (kill:one) did not heal',
    why: 'port taken',
  });
});

test('every fault heals before the next one starts, in any plan and after any interruption', async () => {
  const faults = fc
    .record({ at: fc.integer({ min: 0, max: 20_000 }), lasts: fc.integer({ min: 1, max: 4_000 }) })
    .chain(({ at, lasts }) =>
      fc
        .constantFrom(
          ...[kill, partition].flatMap(({ kind, shapes }) =>
            shapes.map(({ shape }) => [kind, shape] as const),
          ),
        )
        .map(([kind, shape]) => plannedFault(kind, shape, at, lasts)),
    );
  const plans = fc
    .array(faults, { maxLength: 5 })
    .map((plan) => plan.toSorted((a, b) => a.atNs - b.atNs));
  await fc.assert(
    fc.asyncProperty(plans, fc.integer({ min: 0, max: 40_000 }), async (plan, abortMs) => {
      const { clock, store, history, run, stop } = setUp(plan);
      void clock.sleep(abortMs * MILLISECOND).then(() => stop.abort());
      const records = await run();
      const injected = records.filter(({ outcome }) => outcome === 'injected');
      expect(history.map(({ value }) => [value['phase'], value['fault']])).toEqual(
        injected.flatMap(({ fault }) => [
          ['start', fault],
          ['heal', fault],
        ]),
      );
      expect(records.map(({ fault }) => fault)).toEqual(plan.map((_, i) => i));
      expect([store.activePartitionCount, store.downNodes]).toEqual([0, []]);
    }),
    { numRuns: 60 },
  );
});

test('faults that would start too late are skipped', async () => {
  const { run } = setUp(
    [plannedFault('kill', 'one', 1_000, 500), plannedFault('kill', 'one', 9_000, 500)],
    {
      latestNs: 5 * SECOND,
    },
  );
  expect((await run()).map(({ outcome }) => outcome)).toEqual(['injected', 'skipped']);
});

test('an operation sent after the heal does not count for the fault', async () => {
  const { run, clock, windows, runner } = setUp([plannedFault('kill', 'one', 1_000, 500)]);
  const [record] = await run();
  const { victims } = record as Extract<FaultRecord, { outcome: 'injected' }>;
  windows.record({
    process: 0,
    node: nodeId(victims[0] ?? ''),
    invocation: { f: 'read', value: null },
    intendedNs: clock.now(),
    invokedNs: clock.now(),
    completedNs: clock.now(),
    completion: { type: 'fail', error: 'ECONNREFUSED' },
  });
  expect(runner.listFaultRecords()).toMatchObject([{ victimOperations: { fail: 0 } }]);
});

test('an operation counts for a fault if it is sent to a victim while the fault is active', () => {
  const windows = new VictimOperationCounter();
  const [n1, n2, n3] = ['n1', 'n2', 'n3'].map(nodeId);
  const victims = [n1, n2].filter((node) => node !== undefined);
  windows.faultStarted(0, { victims, startedNs: 100 });
  windows.faultHealed(0, 200);
  windows.faultStarted(1, { victims, startedNs: 300 });
  const at = (invokedNs: number, node = n1, servedBy?: string) =>
    windows.record({
      process: 0,
      node: node ?? nodeId(''),
      invocation: { f: 'read', value: null },
      intendedNs: invokedNs,
      invokedNs,
      completedNs: invokedNs + 150,
      completion:
        servedBy === undefined
          ? { type: 'info', error: 'timeout' }
          : { type: 'ok', value: null, servedBy },
    });
  at(99);
  at(100);
  at(199, n2);
  at(150, n3);
  at(200);
  at(150, n1, 'n2');
  at(150, n1, 'n3');
  at(400);
  expect(windows.counts(0).victims).toMatchObject({ ok: 2, fail: 0, info: 2, servedElsewhere: 1 });
  expect(windows.counts(1).victims).toMatchObject({ ok: 0, fail: 0, info: 1, servedElsewhere: 0 });
});

test('a leader fault hits the current leader, not the leader at the last periodic probe', async () => {
  const { run, clock, store } = setUp([plannedFault('partition', 'leader', 950, 500)]);
  // n2 replaces n1 as the leader between two samples.
  void clock.sleep(850 * MILLISECOND).then(() => store.electNextLeader());
  const [record] = await run();
  expect(record).toMatchObject({ victims: ['n2'], election: { termBefore: 2, term: 3 } });
});

test('the next fault waits until every node has recovered from the last one', async () => {
  const back = 6_000 * MILLISECOND;
  const { run, clock, store, history } = setUp([
    plannedFault('kill', 'one', 1_000, 500),
    plannedFault('partition', 'one', 2_000, 500),
  ]);
  void clock.sleep(1_100 * MILLISECOND).then(() => store.unresponsive.add(nodeId('n3')));
  void clock.sleep(back).then(() => store.unresponsive.clear());
  await run();
  const starts = history.filter(({ value }) => value['phase'] === 'start');
  expect(starts[1]?.time).toBeGreaterThanOrEqual(back);
  expect(starts[1]?.time).toBeLessThan(back + SECOND);
});

test('a node that never recovers delays the next fault by at most ten seconds', async () => {
  const faults = [
    plannedFault('kill', 'one', 500, 1_500),
    plannedFault('partition', 'one', 2_500, 500),
  ];
  const mute = async (change: Partial<NemesisRunnerOptions>): Promise<number | undefined> => {
    const { run, clock, store, history } = setUp(faults, change);
    void clock.sleep(1_100 * MILLISECOND).then(() => store.unresponsive.add(nodeId('n3')));
    await run();
    return history.filter(({ value }) => value['phase'] === 'start')[1]?.time;
  };
  expect(await mute({})).toBe(12_500 * MILLISECOND);
  expect(await mute({ latestNs: 5 * SECOND })).toBe(5 * SECOND);
});
