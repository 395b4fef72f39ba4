import { expect, test } from 'vitest';
import type { Target } from '../../contracts/target.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
import { NETNS_CLUSTER_KIND } from '../cluster-kinds/netns.ts';
import { loadDeclaredFaults } from '../user-code/custom-nemesis.ts';
import { loadSystemUnderTest, type SystemUnderTest } from '../system.ts';
import { findDelayKind, listDrawableFaults } from './drawable-faults.ts';
import type { SearchSpace } from '../../experiments/hunt/space.ts';
import { listUndrawnFaults } from '../../experiments/hunt/untested.ts';

const COMPACT = { compact: { inject: () => {} } };

async function load(
  members: Partial<Target>,
  flags: Partial<RunFlags> = {},
): Promise<SystemUnderTest> {
  const system = await loadSystemUnderTest({ ...DEFAULT_RUN_FLAGS, ...flags }, undefined);
  const changed = { ...system, target: { ...system.target, ...members } };
  return { ...changed, ...loadDeclaredFaults(changed, system.hookTimeoutNs) };
}

function listNames(system: SystemUnderTest, named?: string): readonly string[] {
  const faults = listDrawableFaults(system, named);
  return [
    ...new Set(
      faults.map(({ kind, shape, isRestricted }) => (isRestricted ? `${kind}:${shape}` : kind)),
    ),
  ];
}

test.each([
  [['partition'], ['partition', 'slow', 'reset']],
  [
    ['partition', 'reset:one'],
    ['partition', 'reset:one', 'slow'],
  ],
  [['partition:one'], ['partition:one']],
  [['pause'], ['pause']],
])('a target that survives %j gets %j', async (survives, drawn) => {
  expect(listNames(await load({ survives }))).toEqual(drawn);
});

test.each([
  ['partition', ['partition']],
  ['partition:leader', ['partition']],
  ['cuts-links', ['partition']],
  ['kill', ['partition', 'slow', 'reset']],
])('a target with a weakness under %s gets %j', async (fault, drawn) => {
  const system = await load({ survives: ['partition'] });
  const weaknesses = [
    { allows: ['lost-write' as const], note: 'writes are lost', faults: [fault] },
  ];
  const weak = { ...system, promise: { ...system.promise, weaknesses } };
  expect(listNames(weak)).toEqual(drawn);
  expect(findDelayKind(weak, listDrawableFaults(weak), undefined)).toBe(drawn[1]);
});

test('a hunt loses responses only with link proxies, and never depends on responses', async () => {
  const local = await load({});
  const listShapes = (system: SystemUnderTest): readonly string[] =>
    listDrawableFaults(system, 'reset').map(({ shape }) => shape);
  const plain = ['one', 'minority', 'majority', 'all', 'leader'];
  expect(listShapes(local)).toEqual([...plain, 'mixed']);
  const netns = {
    ...local,
    clusterKind: NETNS_CLUSTER_KIND,
    unsupportedFaults: NETNS_CLUSTER_KIND.unsupportedFaults ?? new Map(),
  };
  expect(listShapes(netns)).toEqual(plain);
  expect(() => listDrawableFaults(netns, 'reset:response')).toThrow(
    expect.objectContaining({ code: 'GONG-E024', fix: expect.stringContaining('--cluster local') }),
  );
});

test.each([true, false])(
  'declared faults are drawn without restriction (leader: %s)',
  async (hasLeader) => {
    const system = await load({ survives: [], faults: COMPACT, hasLeader });
    expect(listDrawableFaults(system)).toMatchObject([
      { kind: 'compact', requires: 'hooks', isRestricted: false },
    ]);
    expect(listNames(system, 'compact:custom')).toEqual(['compact']);
    expect(listNames(system, 'partition')).toEqual(['partition']);
  },
);

test('a running cluster gets a declared fault only by name', async () => {
  const system = await load({ faults: COMPACT }, { endpoints: 'http://127.0.0.1:1' });
  expect([listNames(system), listNames(system, 'compact')]).toEqual([[], ['compact']]);
});

test.each([
  [['wipe'], undefined, ['one']],
  [['wipe'], 'wipe', ['one']],
  [['wipe'], 'wipe:during-faults', ['during-faults']],
  [['wipe:during-faults'], undefined, ['one', 'during-faults']],
  [['wipe:during-faults'], 'wipe', ['one', 'during-faults']],
  [['wipe:one', 'wipe:during-faults'], undefined, ['one', 'during-faults']],
])(
  'survives %j with --nemesis %s gives the unrestricted wipes %j',
  async (survives, named, shapes) => {
    const system = await load({ survives });
    const capabilities = new Set([...system.capabilities, 'wipe' as const]);
    expect(listDrawableFaults({ ...system, capabilities }, named)).toMatchObject(
      shapes.map((shape) => ({ kind: 'wipe', shape, isRestricted: false })),
    );
  },
);

test.each([
  [true, ['membership', 'transfer']],
  [false, ['membership']],
])('with hasLeader: %s, the advice to define admin names %j', async (hasLeader, kinds) => {
  const system = await load({ hasLeader, survives: ['kill'] });
  const capabilities = system.capabilities.difference(new Set(['membership', 'leadership']));
  const base = { ...system, capabilities, isUserTarget: true };
  const undrawn = listUndrawnFaults({ base, clusters: [] } as unknown as SearchSpace);
  const advised = undrawn.filter(({ remedy }) => remedy.includes('define admin'));
  expect(advised.map(({ kind }) => kind)).toEqual(kinds);
});
