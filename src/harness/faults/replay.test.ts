import { expect, test } from 'vitest';
import { nemeses } from '../../../nemesis/index.ts';
import { nodeId } from '../../contracts/names.ts';
import type { Nemesis, PlannedFault } from '../../contracts/nemesis.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { VictimOperationCounter } from './victim-operations.ts';
import { NemesisRunner, type NemesisRunnerOptions } from './runner.ts';
import { ClusterStatusPoller } from '../observer.ts';
import { FAKE_ELECTION_NS, FakeStore } from '../testing/fake-store.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';

type Injected = Extract<FaultRecord, { outcome: 'injected' }>;

const BEGAN_NS = 3 * SECOND;

/** Runs a plan and collects the start and heal events that it writes to the history. */
function setUp(plan: readonly PlannedFault[], change: Partial<NemesisRunnerOptions> = {}) {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 5);
  const observer = new ClusterStatusPoller({
    pidOf: () => undefined,
    onProbe: () => {},
    clock,
    nodes: store.nodes,
    probe: async (node) => store.status(node),
    record: () => undefined,
  });
  const phases: [string, number, number][] = [];
  const nemesisEvents: { phase: unknown; fault: unknown; atMs: number }[] = [];
  const runner = new NemesisRunner({
    clock,
    cluster: store.cluster(),
    nemeses,
    plan,
    observer,
    recordEvent: (_, value) => {
      const fields = value as { phase: unknown; fault: unknown };
      nemesisEvents.push({ phase: fields.phase, fault: fields.fault, atMs: sinceBegan() });
      return clock.now();
    },
    log: () => undefined,
    windows: new VictimOperationCounter(),
    phases: {
      recordFaultStart: (fault, name, timeNs) => void phases.push([`${name} began`, fault, timeNs]),
      recordFaultHeal: (fault, timeNs) => void phases.push(['healed', fault, timeNs]),
    },
    electionTimeoutNsMax: FAKE_ELECTION_NS,
    beganNs: BEGAN_NS,
    latestNs: BEGAN_NS + 100 * SECOND,
    ...change,
  });
  const sinceBegan = (): number => (clock.now() - BEGAN_NS) / MILLISECOND;
  const stop = new AbortController();
  const run = async (): Promise<readonly FaultRecord[]> => {
    const ended = new AbortController();
    const observing = observer.run(ended.signal);
    const work = clock
      .sleep(BEGAN_NS)
      .then(() => runner.run(stop.signal))
      .finally(() => ended.abort());
    await clock.drive(Promise.all([work, observing]));
    return runner.listFaultRecords();
  };
  return { clock, store, nemesisEvents, phases, run, stop, runner };
}

/** Converts a recorded fault into a scheduled one, as `loadScheduleAsFaultPlan` does. */
function toScheduled({ kind, shape, atNs, durationNs, victims, value }: Injected): PlannedFault {
  const resolved = { victims: victims.map(nodeId), leader: undefined, value };
  return { kind, shape, atNs, durationNs, seed: 'another', resolved };
}

function plannedFault(name: string, atMs: number, durationMs: number): PlannedFault {
  const [kind = '', shape = ''] = name.split(':');
  const [atNs, durationNs] = [atMs * MILLISECOND, durationMs * MILLISECOND];
  return { kind, shape, atNs, durationNs, seed: name };
}

/** Builds a scheduled fault that names its victim. */
function at(name: string, victim: string, atMs: number, durationMs: number): PlannedFault {
  const value = { nodes: [victim] };
  const resolved = { victims: [nodeId(victim)], leader: undefined, value };
  return { ...plannedFault(name, atMs, durationMs), resolved };
}

const builtInNemesis = (kind: string): Nemesis => defined(nemeses.get(kind), `the nemesis ${kind}`);

test('a schedule made from a recorded run hits the same nodes at the same times', async () => {
  const first = setUp([
    plannedFault('partition:leader-minority', 1_000, 100),
    plannedFault('pause:minority', 2_000, 700),
    plannedFault('reset:one', 8_000, 1_500),
    plannedFault('kill:leader', 11_000, 100),
  ]);
  const records = (await first.run()).filter((one) => one.outcome === 'injected');
  expect(records).toHaveLength(4);
  const second = setUp(records.map(toScheduled));
  // Start with a different leader. The schedule must still hit the recorded nodes.
  second.store.electNextLeader();
  const replayed = await second.run();
  expect(replayed.map((one) => ({ ...one, seed: undefined }))).toMatchObject(
    records.map(({ kind, shape, victims, value, atNs, durationNs, startedNs, healedNs }) => {
      return { kind, shape, victims, value, atNs, durationNs, startedNs, healedNs };
    }),
  );
  expect(second.nemesisEvents).toEqual(first.nemesisEvents);
});

test('a replayed leader fault need not cause an election, but must show all other evidence', async () => {
  const [record] = await setUp([plannedFault('kill:leader', 1_000, 500)]).run();
  expect(record).toMatchObject({ required: ['new-process', 'election'] });
  const [replayed] = await setUp([toScheduled(record as Injected)]).run();
  expect(replayed).toMatchObject({ required: ['new-process'], leader: null });
});

test('a scheduled fault waits neither for the cluster to settle nor for a slow heal', async () => {
  const slowToHeal: Nemesis = {
    ...builtInNemesis('pause'),
    async inject(...what) {
      const injected = await builtInNemesis('pause').inject(...what);
      return {
        async [Symbol.asyncDispose]() {
          await clock.sleep(2 * SECOND);
          await injected[Symbol.asyncDispose]();
        },
      };
    },
  };
  const faults = [at('pause:one', 'n2', 1_000, 500), at('kill:one', 'n3', 2_000, 3_000)];
  const { clock, run, nemesisEvents, store, phases, runner } = setUp(faults, {
    nemeses: new Map([
      ['pause', slowToHeal],
      ['kill', builtInNemesis('kill')],
    ]),
  });
  store.unresponsive.add(nodeId('n5'));
  const active: unknown[] = [];
  for (const ms of [1_200, 1_700, 2_200, 3_700]) {
    const afterNs = BEGAN_NS + ms * MILLISECOND;
    void clock.sleep(afterNs).then(() => active.push(runner.activeFaults.at(-1)?.kind));
  }
  const records = await run();
  // The second fault stays active when the late heal of the first one ends.
  expect(active).toEqual(['pause', undefined, 'kill', 'kill']);
  expect(records.map(({ fault, outcome }) => [fault, outcome])).toEqual([
    [0, 'injected'],
    [1, 'injected'],
  ]);
  expect(nemesisEvents).toEqual([
    { phase: 'start', fault: 0, atMs: 1_000 },
    { phase: 'start', fault: 1, atMs: 2_000 },
    { phase: 'heal', fault: 0, atMs: 3_500 },
    { phase: 'heal', fault: 1, atMs: 5_000 },
  ]);
  expect(phases.map(([what, fault, ns]) => [what, fault, (ns - BEGAN_NS) / MILLISECOND])).toEqual([
    ['pause:one began', 0, 1_000],
    ['kill:one began', 1, 2_000],
    ['healed', 0, 3_500],
    ['healed', 1, 5_000],
  ]);
});

test.each([
  ['a little', 80, 3_000],
  ['far too', 700, 3_600],
])(
  'a scheduled fault that is injected %s late heals as close to its scheduled time as allowed',
  async (_, lateMs, healMs) => {
    const { run, nemesisEvents, clock, store } = setUp([at('pause:one', 'n2', 1_000, 2_000)]);
    // Delay the timer for the injection, as a busy machine would.
    const sleep = clock.sleep.bind(clock);
    clock.sleep = async (ns, signal) => {
      const isIt = clock.now() + ns === BEGAN_NS + SECOND && ns < SECOND;
      await sleep(isIt ? ns + lateMs * MILLISECOND : ns, signal);
    };
    await run();
    expect(nemesisEvents.map(({ atMs }) => atMs)).toEqual([1_000 + lateMs, healMs]);
    expect(store.activeImpairmentCount).toBe(0);
  },
);

test('a scheduled fault that names no nodes waits for the faults before it', async () => {
  const { run, nemesisEvents } = setUp([
    at('pause:one', 'n2', 1_000, 500),
    plannedFault('partition:leader', 2_000, 100),
    at('kill:one', 'n3', 8_000, 500),
  ]);
  const records = await run();
  expect(records.map(({ kind, outcome }) => [kind, outcome])).toEqual([
    ['pause', 'injected'],
    ['partition', 'injected'],
    ['kill', 'injected'],
  ]);
  expect(records[1]).toMatchObject({ election: { term: 2 } });
  expect(nemesisEvents.map(({ fault }) => fault)).toEqual([0, 0, 1, 1, 2, 2]);
  expect(nemesisEvents[4]).toMatchObject({ phase: 'start', atMs: 8_000 });
});

test('an abort heals the active scheduled fault and skips the remaining ones', async () => {
  const { run, clock, stop, store } = setUp([
    at('pause:one', 'n2', 1_000, 5_000),
    at('kill:one', 'n3', 7_000, 500),
  ]);
  void clock.sleep(BEGAN_NS + 2 * SECOND).then(() => stop.abort());
  const records = await run();
  expect(records.map(({ outcome }) => outcome)).toEqual(['injected', 'skipped']);
  expect([store.activeImpairmentCount, store.downNodes]).toEqual([0, []]);
  expect(clock.now()).toBeLessThan(BEGAN_NS + 3 * SECOND);
});

test('a scheduled fault that does not take effect ends the others and reports the reason', async () => {
  const broken = {
    ...builtInNemesis('kill'),
    inject: () => Promise.reject(new Error('not permitted')),
  };
  const faults = [at('pause:one', 'n2', 1_000, 9_000), at('kill:one', 'n3', 2_000, 500)];
  const { run, store, clock } = setUp(faults, {
    nemeses: new Map([
      ['pause', builtInNemesis('pause')],
      ['kill', broken],
    ]),
  });
  await expect(run()).rejects.toMatchObject({ code: 'GONG-E034', why: 'not permitted' });
  expect(store.activeImpairmentCount).toBe(0);
  expect(clock.now()).toBeLessThan(BEGAN_NS + 3 * SECOND);
});

test('a script fault records the calls of its script, even when it does not heal', async () => {
  const exec = builtInNemesis('exec');
  const resolved = { victims: [], leader: undefined, value: { seed: '4711' } };
  const fault = { ...plannedFault('exec:./cut.sh', 1_000, 500), resolved };
  const [record] = await setUp([fault]).run();
  expect(record).toMatchObject({
    required: ['hook-output'],
    hook: [
      { words: ['start', '4711'], code: 0 },
      { words: ['heal'], code: 0 },
    ],
  });
  const unhealing: Nemesis = {
    ...exec,
    async inject() {
      const call = { words: ['start', '1'], code: 0, output: '', startedNs: 0, endedNs: 0 };
      const dispose = (): Promise<void> => Promise.reject(new Error('heal ended with 3'));
      return { calls: [call], [Symbol.asyncDispose]: dispose };
    },
  };
  const failed = setUp([fault], { nemeses: new Map([['exec', unhealing]]) });
  await expect(failed.run()).rejects.toMatchObject({ why: 'heal ended with 3' });
  expect(failed.runner.listFaultRecords()).toMatchObject([
    { outcome: 'injected', hook: [{ code: 0 }] },
  ]);
  expect(failed.nemesisEvents.map(({ phase }) => phase)).toEqual(['start']);
});
