import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { systemClock } from '../src/harness/system-clock.ts';
import type { AdminOutcome, AdminOperationRecord, Cluster } from '../src/contracts/cluster.ts';
import { nodeId, type NodeId } from '../src/contracts/names.ts';
import type { ClusterView, Nemesis, ResolvedFault } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { membership } from './membership.ts';
import { transfer } from './transfer.ts';

const makeNodeIds = (count: number): NodeId[] =>
  Array.from({ length: count }, (_, i) => nodeId(`n${i + 1}`));

/** Generates a cluster after some membership changes, with at least as many voters as initially. */
const views = fc
  .record({
    first: fc.integer({ min: 2, max: 7 }),
    spares: fc.integer({ min: 2, max: 4 }),
    joined: fc.nat(),
    leader: fc.nat(),
    order: fc.string(),
  })
  .map(({ first, spares, joined, leader, order }): ClusterView & { leader: NodeId } => {
    const nodes = makeNodeIds(first + spares);
    const size = first + (joined % (spares + 1));
    const some = makeRandom(order).shuffle(nodes).slice(0, size);
    const voters = nodes.filter((node) => some.includes(node));
    const leads = defined(voters[leader % size], 'the leader is a voter');
    return { nodes, voters, first: nodes.slice(0, first), leader: leads };
  });

function resolveShape(
  nemesis: Nemesis,
  shape: string,
  view: ClusterView,
  seed: string,
): ResolvedFault {
  const found = nemesis.shapes.find((one) => one.shape === shape);
  return defined(found?.resolve(view, makeRandom(seed)), `${shape} can be resolved`);
}

interface Change {
  readonly changes: readonly (readonly NodeId[])[];
  readonly heal?: readonly NodeId[];
}

function changeOf({ value }: ResolvedFault): Change {
  return value as unknown as Change;
}

const shapes = membership.shapes.map(({ shape }) => shape);

test('every membership shape resolves for any voters, and each step is non-empty and changes the voters', () => {
  fc.assert(
    fc.property(views, fc.constantFrom(...shapes), fc.string(), (view, shape, seed) => {
      const { changes } = changeOf(resolveShape(membership, shape, view, seed));
      expect(changes.length).toBeGreaterThan(0);
      for (const [i, voters] of changes.entries()) {
        expect(voters.length).toBeGreaterThan(0);
        expect(view.nodes.filter((node) => voters.includes(node))).toEqual(voters);
        expect(voters).not.toEqual(changes[i - 1] ?? view.voters);
      }
    }),
  );
});

test('a membership fault leaves at least the initial number of voters', () => {
  fc.assert(
    fc.property(views, fc.constantFrom(...shapes), fc.string(), (view, shape, seed) => {
      const { changes, heal } = changeOf(resolveShape(membership, shape, view, seed));
      const left = heal ?? changes.at(-1) ?? [];
      expect(left.length).toBeGreaterThanOrEqual(view.first?.length ?? Infinity);
    }),
  );
});

test('the victims of a membership fault are exactly the added and removed nodes', () => {
  fc.assert(
    fc.property(views, fc.constantFrom(...shapes), fc.string(), (view, shape, seed) => {
      const fault = resolveShape(membership, shape, view, seed);
      const steps = [view.voters, ...changeOf(fault).changes];
      const moved = view.nodes.filter(
        (node) => new Set(steps.map((s) => s.includes(node))).size > 1,
      );
      expect(fault.victims).toEqual(moved);
    }),
  );
});

test('the add, remove, replace and several shapes change the expected number of voters', () => {
  const seen = new Set<string>();
  fc.assert(
    fc.property(views, fc.constantFrom(...shapes), fc.string(), (view, shape, seed) => {
      const { changes } = changeOf(resolveShape(membership, shape, view, seed));
      const to = changes.at(-1) ?? [];
      const from = changes.at(-2) ?? view.voters;
      const joined = to.filter((node) => !from.includes(node)).length;
      const left = from.filter((node) => !to.includes(node)).length;
      seen.add(`${shape} +${joined} -${left}`);
      // A cluster without a spare node first returns to its initial configuration.
      const detour = changes.length > 1 && shape !== 'several' ? from : view.first;
      expect(detour).toEqual(view.first);
    }),
    { numRuns: 1000 },
  );
  const one = [...seen].filter((text) => !text.startsWith('several')).toSorted();
  expect(one).toEqual(['add +1 -0', 'remove +0 -1', 'remove-leader +0 -1', 'replace +1 -1']);
  expect(seen).toContain('several +2 -2');
});

test('remove-leader records the leader as its only victim', () => {
  fc.assert(
    fc.property(views, fc.string(), (view, seed) => {
      const fault = resolveShape(membership, 'remove-leader', view, seed);
      expect(fault).toMatchObject({ leader: view.leader, victims: [view.leader] });
    }),
  );
});

test('remove-leader stays unresolved while the leader is no longer a voter', () => {
  const nodes = makeNodeIds(4);
  const view = { nodes, voters: nodes.slice(0, 3), leader: nodes[3] };
  const shape = membership.shapes.find((one) => one.shape === 'remove-leader');
  expect(shape?.resolve(view, makeRandom(1))).toBeUndefined();
});

test('to-follower transfers leadership to a follower, and round visits every voter with the old leader last', () => {
  fc.assert(
    fc.property(views, fc.string(), (view, seed) => {
      const { to } = resolveShape(transfer, 'to-follower', view, seed).value as { to: NodeId[] };
      expect(to).toHaveLength(1);
      expect(view.voters).toContain(to[0]);
      expect(to).not.toContain(view.leader);
      const round = resolveShape(transfer, 'round', view, seed).value as { to: NodeId[] };
      expect(round.to.toSorted()).toEqual(view.voters.toSorted());
      expect(round.to.at(-1)).toBe(view.leader);
    }),
  );
});

/** Creates a fake cluster whose membership changes end with the given outcomes. */
function cluster(outcomes: readonly AdminOutcome['type'][]) {
  const requested: (readonly NodeId[])[] = [];
  const change = async (voters: readonly NodeId[]): Promise<AdminOperationRecord> => {
    const type = outcomes[requested.length] ?? 'done';
    requested.push(voters);
    const outcome = type === 'done' ? { type } : { type, error: 'not now' };
    return { asked: voters, outcome, attempts: 1, startedNs: 0, endedNs: 0 };
  };
  const control = { first: makeNodeIds(3), members: async () => undefined, changeVoters: change };
  return {
    asked: requested,
    cluster: { nodes: makeNodeIds(5), membership: control } as unknown as Cluster,
  };
}

const growing = { changes: [makeNodeIds(2), makeNodeIds(5)], heal: makeNodeIds(3) };
const fault = { victims: makeNodeIds(5), leader: undefined, value: growing };

test('a membership fault requests its changes in order and requests the heal configuration on disposal', async () => {
  const { asked: requested, cluster: one } = cluster([]);
  const injected = await membership.inject(one, fault, 'several', systemClock());
  expect(requested).toEqual(growing.changes);
  await injected[Symbol.asyncDispose]();
  expect(requested).toEqual([...growing.changes, growing.heal]);
});

test('a membership fault stops at the first failed change and records its outcome', async () => {
  const { asked: requested, cluster: one } = cluster(['unknown']);
  const injected = await membership.inject(one, fault, 'several', systemClock());
  expect(requested).toEqual([makeNodeIds(2)]);
  expect(injected).toMatchObject({ requests: [{ outcome: { type: 'unknown' } }] });
});

test('healAll restores the initial configuration and throws if the change fails', async () => {
  const { asked: requested, cluster: one } = cluster(['done', 'refused']);
  await membership.healAll(one);
  expect(requested).toEqual([makeNodeIds(3)]);
  await expect(membership.healAll(one)).rejects.toThrow('was not restored: not now');
});

test('a membership fault that names an unknown node fails before any request is sent', async () => {
  const { asked: requested, cluster: one } = cluster([]);
  const strange = { ...fault, value: { changes: [['n1', 'n9']] } };
  await expect(membership.inject(one, strange, 'add', systemClock())).rejects.toMatchObject({
    code: 'GONG-E132',
  });
  expect(requested).toEqual([]);
});
