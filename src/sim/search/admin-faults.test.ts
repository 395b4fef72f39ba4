import { expect, test } from 'vitest';
import { SECOND } from '../../lib/duration.ts';
import { TEST_PROFILE } from '../testing/test-profile.ts';
import { runScenario } from './run-scenario.ts';
import type { Scenario } from './scenario.ts';
import { toVersionedScenarioJson } from './scenario-file.ts';
import { scenarioSchema } from './scenario-schema.ts';

/** Creates a scenario with the named faults, three seconds apart. */
function scenario(...names: readonly string[]): Scenario {
  return {
    seed: '1',
    nodes: 5,
    spares: 2,
    durationNs: (4 + 3 * names.length) * SECOND,
    profile: TEST_PROFILE,
    load: {
      workload: 'register',
      concurrency: 7,
      keyOps: 50,
      values: null,
      settings: {},
      ratePerSecond: 50,
      deadlineNs: SECOND,
    },
    faults: names.map((name, i) => {
      const [kind = '', shape = ''] = name.split(':');
      const what = { type: 'nemesis', kind, shape } as const;
      return { atNs: (2 + 3 * i) * SECOND, durationNs: SECOND, seed: name, what };
    }),
  };
}

test('faults after a membership change choose their victims among the new voters', async () => {
  const growing = { changes: [['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7']] };
  const plan = scenario('membership:several', 'partition:majority', 'transfer:round');
  const [first, ...others] = plan.faults;
  if (first?.what.type !== 'nemesis') throw new Error('expected a nemesis fault');
  const pinned = { victims: ['n6', 'n7'], value: growing };
  const faults = [{ ...first, what: { ...first.what, pinned } }, ...others];
  const result = await runScenario({ ...plan, faults });
  expect(result.violation).toBeUndefined();
  expect(result.injected.map(({ resolved }) => resolved.victims.length)).toEqual([2, 4, 7]);
  expect(result.history.filter(({ type }) => type === 'ok').length).toBeGreaterThan(100);
});

test('membership and transfer faults survive a schedule round trip, and require enough spare nodes', () => {
  const some = scenario('membership:add', 'transfer:to-follower');
  expect(scenarioSchema.parse(JSON.parse(JSON.stringify(toVersionedScenarioJson(some))))).toEqual(
    some,
  );
  const none = { ...toVersionedScenarioJson(some), spares: 0 };
  expect(() => scenarioSchema.parse(none)).toThrow('membership:add needs 1 spare node');
});

test('a schedule whose membership change is malformed or names unknown nodes is rejected', () => {
  const [fault] = scenario('membership:several').faults;
  const pinned = (value: unknown): unknown => ({
    ...toVersionedScenarioJson(scenario()),
    faults: [{ ...fault, what: { ...fault?.what, pinned: { victims: ['n1'], value } } }],
  });
  expect(() => scenarioSchema.parse(pinned({ changes: [['n1', 'n7']] }))).not.toThrow();
  for (const value of [{ changes: [['n8']] }, { changes: [[]] }, {}]) {
    const { error } = scenarioSchema.safeParse(pinned(value));
    expect(error?.issues).toMatchObject([{ path: ['faults', 0, 'what', 'pinned', 'value'] }]);
  }
});

test('a pinned membership change is skipped if its nodes were removed from the scenario', async () => {
  const [fault] = scenario('membership:several').faults;
  if (fault?.what.type !== 'nemesis') throw new Error('expected a nemesis fault');
  const pinned = { victims: ['n7'], value: { changes: [['n1', 'n7']] } };
  const faults = [{ ...fault, what: { ...fault.what, pinned } }];
  const result = await runScenario({ ...scenario('x:y'), spares: 0, faults });
  expect(result.violation).toBeUndefined();
  expect(result.injected).toEqual([]);
});
