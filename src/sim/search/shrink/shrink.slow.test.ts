import { expect, test } from 'vitest';
import { propertyTestRuns } from '../../../../checker/testing/runs.ts';
import type { HistoryEvent } from '../../../../checker/index.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { Violation } from '../../violation.ts';
import { makeDefectOptions } from '../planted.ts';
import { runScenario, type ScenarioResult } from '../run-scenario.ts';
import type { Scenario, ScheduledFault } from '../scenario.ts';
import { variantsWithFewerNodes, withoutLastSpareNode } from './nodes.ts';
import { removeTimeInterval } from './time.ts';
import { shrinkFailingScenario, type ShrinkOptions } from './shrink.ts';
import { drawScenario } from '../swarm/swarm.ts';

/** Creates a fault that starts at `seed` × 100 ms. */
function fault(seed: number): ScheduledFault {
  return {
    atNs: seed * 100 * MILLISECOND,
    durationNs: 400 * MILLISECOND,
    seed: String(seed),
    what: { type: 'nemesis', kind: 'kill', shape: 'one' },
  };
}

function scenarioOf(faults: number): Scenario {
  return {
    ...drawScenario('1', { nodes: 5, simTimeNs: 10 * SECOND }),
    faults: Array.from({ length: faults }, (_, i) => fault(i)),
  };
}

const VIOLATION: Violation = {
  invariant: 'election-safety',
  section: 'Raft §5.2',
  sentence: 'two leaders',
  atNs: 10 * SECOND,
  nodes: [],
};

type Fails = (scenario: Scenario) => string | undefined;

/** Returns a fake simulation with one operation per 100 ms and one event per millisecond. */
function fakeRun(fails: Fails): NonNullable<ShrinkOptions['run']> {
  return async (scenario, eventsMax): Promise<ScenarioResult> => {
    const invariant = fails(scenario);
    const events = Math.ceil(scenario.durationNs / MILLISECOND) + 10 * scenario.faults.length;
    if (events > eventsMax) throw new Error('too many events');
    const times =
      scenario.load.operations?.map(({ atNs }) => atNs) ??
      Array.from({ length: Math.ceil(scenario.durationNs / 1e8) }, (_, i) => i * 1e8);
    return {
      violation: invariant === undefined ? undefined : { ...VIOLATION, invariant },
      history: times.map((time, index): HistoryEvent => {
        const read = { type: 'invoke', f: 'read', key: 'k', value: null, node: 'n1' } as const;
        return { index, time, process: index, ...read };
      }),
      verdict: undefined,
      simulatedNs: scenario.durationNs,
      events,
      injected: [],
      clientsBeganNs: 0,
    } as unknown as ScenarioResult;
  };
}

const holds = (scenario: Scenario, ...seeds: readonly number[]): boolean =>
  seeds.every((seed) => scenario.faults.some((one) => one.seed === String(seed)));

test('shrinking keeps only the faults that the failure needs', async () => {
  const run = fakeRun((one) => (holds(one, 13, 37, 61) ? 'election-safety' : undefined));
  const shrunk = await shrinkFailingScenario(scenarioOf(64), VIOLATION, { run });
  expect(shrunk.scenario.faults.map(({ seed }) => seed)).toEqual(['13', '37', '61']);
  expect(shrunk.after).toMatchObject({ faults: 3, operations: 0, nodes: 1 });
  expect(shrunk.before).toMatchObject({ faults: 64, operations: 100, nodes: 5 });
  expect(shrunk.isFixedPoint).toBe(true);
});

test('shrinking removes idle time and shortens faults', async () => {
  const run = fakeRun((one) => (holds(one, 13, 61) ? 'election-safety' : undefined));
  const { after } = await shrinkFailingScenario(scenarioOf(64), VIOLATION, { run });
  expect(after.simulatedNs).toBeLessThan(100 * MILLISECOND);
});

test('shrinking rejects a candidate that violates a different invariant', async () => {
  const run = fakeRun((one) => (one.faults.length < 10 ? 'log-matching' : 'election-safety'));
  const { scenario, result } = await shrinkFailingScenario(scenarioOf(64), VIOLATION, { run });
  expect(scenario.faults).toHaveLength(10);
  expect(result.violation?.invariant).toBe('election-safety');
});

test('shrinking tries other seeds when a reduction no longer fails with the current one', async () => {
  const run = fakeRun((one) =>
    one.faults.length > 30 || one.seed.endsWith('~2') ? 'election-safety' : undefined,
  );
  const { scenario } = await shrinkFailingScenario(scenarioOf(64), VIOLATION, { run });
  expect(scenario.faults).toHaveLength(0);
  expect(scenario.seed).toBe('1~2');
});

test('shrinking stops at its budget or signal and returns the best scenario so far', async () => {
  const run = fakeRun((one) => (holds(one, 13) ? 'election-safety' : undefined));
  const budget = { tries: 20, events: Infinity };
  const bounded = await shrinkFailingScenario(scenarioOf(64), VIOLATION, { run, budget });
  expect(bounded.tried).toBe(20);
  expect(bounded.isFixedPoint).toBe(false);
  expect(holds(bounded.scenario, 13)).toBe(true);
  const events = await shrinkFailingScenario(scenarioOf(64), VIOLATION, {
    run,
    budget: { tries: Infinity, events: 100_000 },
  });
  expect(events.events).toBeLessThan(130_000);
  const aborted = await shrinkFailingScenario(scenarioOf(64), VIOLATION, {
    run,
    signal: AbortSignal.abort(),
  });
  expect(aborted.after).toEqual(aborted.before);
});

test('shrinking rejects a candidate that cannot run', async () => {
  const sound = fakeRun(() => 'election-safety');
  const run: typeof sound = async (scenario, eventsMax) => {
    if (scenario.nodes < 4) throw new Error('the shape needs four nodes');
    return sound(scenario, eventsMax);
  };
  const { scenario } = await shrinkFailingScenario(scenarioOf(8), VIOLATION, { run });
  expect(scenario.nodes).toBe(4);
});

test('shrinking throws if the scenario does not reproduce the violation', async () => {
  const run = fakeRun(() => undefined);
  await expect(shrinkFailingScenario(scenarioOf(1), VIOLATION, { run })).rejects.toThrow(
    'election-safety',
  );
});

/**
 * Returns the first seed that fails with the bug after a moderate number of events. The workload is
 * fixed, so that adding workloads does not change the seed.
 */
async function failing(
  defect: string,
): Promise<{ readonly scenario: Scenario; readonly violation: Violation }> {
  for (let seed = 1; seed <= 100; seed++) {
    const scenario = drawScenario(String(seed), {
      simTimeNs: 20 * SECOND,
      workload: 'rw-register',
    });
    const { violation, events } = await runScenario(scenario, makeDefectOptions(defect));
    const isOfUse = events >= 2000 && events <= 20_000;
    if (violation !== undefined && isOfUse) return { scenario, violation };
  }
  throw new Error('no seed fails');
}

/** The planted bugs that a few seconds of simulated time expose. */
const QUICK = ['acknowledge-before-fsync', 'vote-twice'].slice(0, propertyTestRuns(2));

test.each(QUICK)(
  'shrinking reduces the failing schedule of %s to at most a quarter',
  async (defect) => {
    const { scenario, violation } = await failing(defect);
    // The large reductions come first, so a small budget is enough.
    const options = { defect, budget: { tries: 600, events: 1_000_000 } };
    const { before, after, result, ...shrunk } = await shrinkFailingScenario(
      scenario,
      violation,
      options,
    );
    expect(result.violation?.invariant).toBe(violation.invariant);
    const entries = before.faults + before.operations;
    expect(after.faults + after.operations).toBeLessThanOrEqual(entries / 4);
    expect(after.events).toBeLessThanOrEqual(before.events / 4);
    // The shrunk scenario reproduces the same run, and passes without the bug.
    const again = await runScenario(shrunk.scenario, makeDefectOptions(defect));
    expect(again.violation).toEqual(result.violation);
    expect(again.events).toBe(after.events);
    expect((await runScenario(shrunk.scenario)).violation).toBeUndefined();
  },
);

test('shrinking is deterministic', async () => {
  const { scenario, violation } = await failing('vote-twice');
  const budget = { tries: 50, events: Infinity };
  const [one, two] = [
    await shrinkFailingScenario(scenario, violation, { defect: 'vote-twice', budget }),
    await shrinkFailingScenario(scenario, violation, { defect: 'vote-twice', budget }),
  ];
  expect(two).toEqual(one);
});

test('removing nodes can keep those that faults name, and redirects operations on removed nodes', () => {
  const what = {
    type: 'sim',
    fault: { type: 'power-failure', victims: ['n2', 'n5'] },
  } as const;
  const operations = [
    { atNs: 1, node: 'n5', f: 'read', key: 'k', value: null },
    { atNs: 2, node: 'n4', f: 'read', key: 'k', value: null },
  ];
  const base = scenarioOf(0);
  const scenario = {
    ...base,
    faults: [{ ...fault(1), what }],
    load: { ...base.load, operations },
  };
  const [asNamed, byMentions] = variantsWithFewerNodes(scenario, 2);
  expect(asNamed?.faults[0]?.what).toMatchObject({ fault: { victims: ['n2'] } });
  expect(byMentions?.faults[0]?.what).toMatchObject({ fault: { victims: ['n1', 'n2'] } });
  expect(byMentions?.load.operations?.map(({ node }) => node)).toEqual(['n2', 'n2']);
});

test('cutting an interval drops the faults inside it and shifts later ones', () => {
  const base = scenarioOf(10);
  const cut = removeTimeInterval(base, { fromNs: 200 * MILLISECOND, toNs: 700 * MILLISECOND });
  expect(cut.durationNs).toBe(base.durationNs - 500 * MILLISECOND);
  // Faults 0 and 1 end inside the cut, fault 2 lies entirely inside it, and later ones end after
  // it.
  expect(
    cut.faults.map(({ seed, atNs, durationNs }) => [seed, atNs / 1e6, durationNs / 1e6]),
  ).toEqual([
    ['0', 0, 200],
    ['1', 100, 100],
    ['3', 200, 1e-6],
    ['4', 200, 100],
    ['5', 200, 200],
    ['6', 200, 300],
    ['7', 200, 400],
    ['8', 300, 400],
    ['9', 400, 400],
  ]);
});

test('removing a spare or a member renumbers the remaining nodes without collisions', () => {
  const aim = { type: 'set', voters: ['n2', 'n4', 'n5'] } as const;
  const fault = { type: 'membership', aim, isUndone: false } as const;
  const scenario: Scenario = {
    ...drawScenario('1', { nodes: 3, simTimeNs: SECOND }),
    spares: 2,
    faults: [{ atNs: 0, durationNs: 1, seed: 'a', what: { type: 'sim', fault } }],
  };
  const votersOf = ({ faults }: Scenario) => {
    const what = faults[0]?.what;
    const one =
      what?.type === 'sim' && what.fault.type === 'membership' ? what.fault.aim : undefined;
    return one?.type === 'set' ? one.voters : undefined;
  };
  const lessSpare = withoutLastSpareNode(scenario);
  expect(lessSpare).toMatchObject({ nodes: 3, spares: 1 });
  expect(votersOf(lessSpare)).toEqual(['n2', 'n4']);
  const [lessNode] = variantsWithFewerNodes(scenario, 2);
  expect(lessNode).toMatchObject({ nodes: 2, spares: 2 });
  // With n3 removed, the spares become n3 and n4.
  expect(lessNode === undefined ? undefined : votersOf(lessNode)).toEqual(['n2', 'n3', 'n4']);
});
