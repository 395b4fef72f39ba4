import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nemeses } from '../../../nemesis/index.ts';
import type { NodeFiles } from '../../contracts/cluster.ts';
import type { InjectedFault } from '../../contracts/evidence.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import type { Nemesis, PlannedFault } from '../../contracts/nemesis.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { ClusterStatusPoller } from '../observer.ts';
import { planFault, runOnFakeStore } from '../testing/fake-run.ts';
import { FAKE_ELECTION_NS, FakeStore } from '../testing/fake-store.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';
import type { LoadEnding } from './last-fault.ts';
import { NemesisRunner } from './runner.ts';
import { VictimOperationCounter } from './victim-operations.ts';

const openFiles = (onWipe: (node: NodeId) => void) => async (node: NodeId) =>
  Object.assign(new AsyncDisposableStack(), {
    list: async () => [{ path: 'log', bytes: 1 }],
    removeAll: async () => onWipe(node),
  }) as unknown as NodeFiles;

function on(node: string, fault: PlannedFault): PlannedFault {
  const victims = [nodeId(node)];
  return { ...fault, resolved: { victims, leader: undefined, value: { nodes: victims } } };
}

/** @param restoreNs - how long a wiped node receives no data */
async function run(plan: readonly PlannedFault[], restoreNs = 0) {
  const notes: string[] = [];
  const result = await runOnFakeStore(plan, (store, clock) => {
    const open = openFiles((node) => {
      store.starved.add(node);
      void clock.sleep(restoreNs).then(() => store.starved.delete(node));
    });
    return {
      up: async () => ({ ...store.cluster(), files: { open } }),
      load: { concurrency: 5, keyOps: 50, values: undefined, ratePerSecond: 20 },
      onPreventedOverlap: (text) => void notes.push(text),
    };
  });
  return { ...result, notes };
}

const inLanes = (...plan: readonly PlannedFault[]) => plan.map((one, lane) => ({ ...one, lane }));

test.each([
  [
    'one',
    [expect.stringMatching(/^fault 2 \(wipe:one\) waited for fault 1 .* wipe:during-faults$/)],
  ],
  ['during-faults', []],
])('wipe:%s in a pause gives the notes %j', async (shape, expected) => {
  const plan = [on('n2', planFault('pause:one', 1, 3)), on('n3', planFault(`wipe:${shape}`, 2, 1))];
  const { faults, notes, gateFailures } = await run(inLanes(...plan));
  expect([notes, gateFailures]).toEqual([expected, []]);
  expect(faults[1]).toMatchObject({ atNs: (shape === 'one' ? 4 : 2) * SECOND, caughtUp: true });
});

test('a fault that outlasts the time for a restoration causes no alarm, and delays only the next wipe', async () => {
  const { faults, gateFailures } = await run(
    inLanes(
      on('n2', planFault('pause:one', 1, 40)),
      on('n2', planFault('wipe:during-faults', 2, 1)),
      on('n3', planFault('kill:one', 4, 1)),
      on('n4', planFault('wipe:during-faults', 6, 1)),
    ),
  );
  expect(gateFailures.filter(({ gate }) => gate.includes('restored'))).toEqual([]);
  expect(faults[1]?.caughtUp).toBe(true);
  expect(faults[2]?.atNs).toBe(4 * SECOND);
  expect(faults[3]?.atNs).toBeGreaterThanOrEqual(41 * SECOND);
});

test.each([true, false])(
  'a second wipe waits for the first victim; lanes: %s',
  async (hasLanes) => {
    const plan = ['n2', 'n3'].map((node, i) =>
      on(node, planFault('wipe:during-faults', 1 + 2 * i, 1)),
    );
    const arranged = hasLanes ? inLanes(...plan) : plan;
    expect((await run(arranged, 6 * SECOND)).faults[1]?.atNs).toBeGreaterThanOrEqual(7 * SECOND);
    const { faults, gateFailures } = await run(arranged, 100 * SECOND);
    expect(faults).toMatchObject([{ caughtUp: false }, { outcome: 'skipped' }]);
    expect(gateFailures.map(({ gate }) => gate)).toContain('fault-1-data-restored');
  },
);

/** A custom fault that holds the lock, as one does that has killed a node. */
const HOLDING: Nemesis = {
  ...defined(nemeses.get('exec'), 'exec'),
  effects: [],
  async inject(_cluster, _fault, _shape, _clock, context) {
    const lock = await context?.overlap?.lockNodes();
    return { [Symbol.asyncDispose]: async () => lock?.[Symbol.dispose]() };
  },
};

test('no plan deadlocks, and no fault stops nodes while an operation holds the lock', async () => {
  const names = ['exec:hold', 'power:one', 'rolling:kill', 'kill:one', 'partition:one'].concat([
    'wipe:one',
    'wipe:during-faults',
    'damage:bit-flip',
    'membership:add',
  ]);
  const fault = fc.tuple(
    fc.constantFrom(...names),
    fc.nat(5),
    fc.integer({ min: 1, max: 4 }),
    fc.nat(3),
  );
  const plans = fc.array(fault, { minLength: 2, maxLength: 7 });
  await fc.assert(
    fc.asyncProperty(plans, fc.boolean(), async (drawn, endsWithFault) => {
      const plan = drawn
        .map(([name, at, length, lane]) => planFault(name, at, length, { lane }))
        .toSorted((a, b) => a.atNs - b.atNs);
      const records = await runWithoutClients(plan, endsWithFault);
      expect(records).toHaveLength(plan.length);
      const holding = records.filter(({ kind }) => ['exec', 'power', 'rolling'].includes(kind));
      const injected = holding.filter((one): one is InjectedFault => one.outcome === 'injected');
      for (const [i, one] of injected.entries())
        for (const other of injected.slice(0, i))
          expect(one.startedNs >= other.healedNs || other.startedNs >= one.healedNs).toBe(true);
    }),
    { numRuns: 150 },
  );
});

/** The faults that are still waiting after ten simulated minutes have no record. */
async function runWithoutClients(plan: readonly PlannedFault[], endsWithFault: boolean) {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 3, 2);
  const observer = new ClusterStatusPoller({
    clock,
    nodes: store.nodes,
    first: store.voters,
    members: store.cluster().membership?.members,
    probe: async (node) => store.status(node),
    record() {},
    pidOf: () => undefined,
    onProbe() {},
  });
  const ending: Partial<LoadEnding> = {
    durationNs: 5 * SECOND,
    prepareFault: async () => {},
    watchFault() {},
    endLoad: (signal) => clock.sleep(SECOND, signal),
  };
  const runner = new NemesisRunner({
    clock,
    cluster: { ...store.cluster(), files: { open: openFiles(() => {}) } },
    nemeses: new Map(nemeses).set(HOLDING.kind, HOLDING),
    plan,
    observer,
    recordEvent: () => clock.now(),
    log() {},
    windows: new VictimOperationCounter(),
    electionTimeoutNsMax: FAKE_ELECTION_NS,
    beganNs: 0,
    latestNs: Infinity,
    ending: endsWithFault ? (ending as LoadEnding) : undefined,
  });
  const ended = new AbortController();
  const work = Promise.race([runner.run(ended.signal), clock.sleep(600 * SECOND, ended.signal)]);
  const records = work.then(() => runner.listFaultRecords()).finally(() => ended.abort());
  return (await clock.drive(Promise.all([records, observer.run(ended.signal)])))[0];
}
