import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nodeId, type NodeId } from '../src/contracts/names.ts';
import type {
  ClusterView,
  Nemesis,
  NemesisShape,
  ResolvedFault,
} from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { UserError } from '../src/lib/user-error.ts';
import { readAffectedLinks } from './fault-value.ts';
import { nemeses } from './index.ts';

const named = (count: number): NodeId[] =>
  Array.from({ length: count }, (_, i) => nodeId(`n${i + 1}`));

const quorum = (count: number): number => Math.floor(count / 2) + 1;

const every = [...nemeses.values()].flatMap((nemesis) =>
  nemesis.shapes.map((shape) => ({ nemesis, shape })),
);
const isAdminOperation = ({ requires }: Nemesis): boolean =>
  requires === 'membership' || requires === 'leadership';
/** Matches shapes such as `leader`, `leader-minority` and `full-leader`. */
const isAboutLeader = ({ shape }: NemesisShape): boolean =>
  /^leader|^(full|slow|read-only)-leader$/.test(shape);
/** The shapes of all faults except admin operations, which have their own tests. */
const all = every.filter(({ nemesis }) => !isAdminOperation(nemesis));

interface ResolvedCase {
  readonly nemesis: Nemesis;
  readonly shape: NemesisShape;
  readonly view: ClusterView;
  /** The voters. */
  readonly nodes: readonly NodeId[];
  readonly leader: NodeId;
  readonly seed: string;
  readonly fault: ResolvedFault;
}

/**
 * Generates a cluster that suits a shape: up to 9 voters including a leader, up to 3 spare nodes,
 * and a seed.
 */
function resolvedCases(isMeant: (nemesis: Nemesis, shape: NemesisShape) => boolean) {
  const meant = every.filter(({ nemesis, shape }) => isMeant(nemesis, shape));
  return fc
    .record({
      which: fc.constantFrom(...meant),
      count: fc.integer({ min: 1, max: 9 }),
      spares: fc.integer({ min: 0, max: 3 }),
      isFirst: fc.boolean(),
      leader: fc.nat(),
      seed: fc.string(),
    })
    .filter(({ which: { nemesis, shape }, count, spares, isFirst }) => {
      // Damage has no victims once its fixed minority has left the cluster.
      if (nemesis.kind === 'damage' && !isFirst) return false;
      return count >= shape.nodesMin && spares >= (shape.sparesMin ?? 0);
    })
    .map(({ which, count, spares, isFirst, leader, seed }): ResolvedCase => {
      const everybody = named(count + spares);
      const first = everybody.slice(0, count);
      const nodes = isFirst ? first : everybody.slice(spares);
      const leads = defined(nodes[leader % count], 'the leader is a voter');
      const view = { nodes: everybody, voters: nodes, first, leader: leads };
      const fault = which.shape.resolve(view, makeRandom(seed));
      const known = defined(fault, 'a leader is known');
      return { ...which, view, nodes, leader: leads, seed, fault: known };
    });
}

const partitions = (...shapes: readonly string[]) =>
  resolvedCases(({ kind }, { shape }) => kind === 'partition' && shapes.includes(shape));

/** Which voters a node can send to, itself included, when the fault's links are cut. */
function reachableFrom(node: NodeId, { nodes, fault }: ResolvedCase): readonly NodeId[] {
  const cut = readAffectedLinks('partition', fault.value);
  return nodes.filter((to) => !cut.some((link) => link.from === node && link.to === to));
}

test('victims are listed in node order, and only leader shapes record the leader', () => {
  const some = resolvedCases(() => true);
  fc.assert(
    fc.property(some, ({ view, leader, shape, fault }) => {
      expect(fault.victims.length).toBeGreaterThan(0);
      expect(view.nodes.filter((node) => fault.victims.includes(node))).toEqual(fault.victims);
      const isLeaderShape = isAboutLeader(shape) || shape.shape === 'remove-leader';
      expect(fault.leader).toBe(isLeaderShape ? leader : undefined);
      expect(fault.victims.includes(leader) || !isLeaderShape).toBe(true);
    }),
  );
});

test('the same seed chooses the same victims, and a resolved fault survives a JSON round trip', () => {
  const some = resolvedCases(() => true);
  fc.assert(
    fc.property(some, ({ nemesis, shape, view, seed, fault }) => {
      expect(shape.resolve(view, makeRandom(seed))).toEqual(fault);
      const read = JSON.parse(JSON.stringify(fault)) as ResolvedFault;
      expect(read.value).toEqual(fault.value);
      nemesis.validateFault?.(read);
      expect(nemesis.links?.(read)).toEqual(nemesis.links?.(fault));
    }),
  );
});

test('the partitions that allow two nodes cut a link between them', () => {
  const view = { nodes: named(2), voters: named(2), leader: undefined };
  const small = every.filter(({ shape }) => shape.nodesMinWithoutQuorum === 2);
  expect(small.map(({ shape }) => shape.shape)).toEqual(['one', 'one-way']);
  for (const { shape } of small) {
    const { value } = defined(shape.resolve(view, makeRandom('1')), 'no leader is needed');
    expect(readAffectedLinks('partition', value)).not.toEqual([]);
  }
});

test('only shapes that depend on the leader stay unresolved while no leader is known', () => {
  const view = { nodes: named(7), voters: named(5), leader: undefined };
  for (const { shape } of all) {
    const isUnresolved = (hasLeader?: boolean): boolean =>
      shape.resolve(hasLeader === undefined ? view : { ...view, hasLeader }, makeRandom(1)) ===
      undefined;
    const isAbout = isAboutLeader(shape) || shape.shape === 'follower';
    expect(isUnresolved()).toBe(isAbout);
    expect(isUnresolved(false)).toBe(isAbout);
    // The leader must not be the bridge node, or no traffic would try to cross the cut. A wipe
    // in a healthy cluster spares the leader.
    const sparesLeader = shape.effects?.includes('needs-healthy-cluster') === true;
    expect(isUnresolved(true)).toBe(isAbout || shape.shape === 'bridge' || sparesLeader);
  }
});

test('the follower shape hits one voter and never the leader', () => {
  const some = resolvedCases((_, { shape }) => shape === 'follower');
  fc.assert(
    fc.property(some, ({ nodes, leader, fault }) => {
      expect(fault.victims).toHaveLength(1);
      expect(nodes.filter((node) => node !== leader)).toContain(fault.victims[0]);
    }),
  );
});

test('a shape requires election evidence exactly when it deposes the leader and leaves a quorum', () => {
  for (const { nemesis, shape } of every) {
    const needsElection = shape.evidence.some(({ isElection }) => isElection === true);
    expect(needsElection).toBe(shape.hitsLeader);
    const deposes =
      nemesis.requires === 'processes' ||
      ['power', 'crash-point', 'partition'].includes(nemesis.kind);
    const isRemoved = nemesis.kind === 'membership' && shape.shape === 'remove-leader';
    expect(needsElection).toBe((deposes && shape.shape.startsWith('leader')) || isRemoved);
    // With two voters, the remaining node is no quorum unless the other was removed.
    expect(shape.nodesMin).toBeGreaterThanOrEqual(needsElection ? (isRemoved ? 2 : 3) : 1);
  }
});

test('disk and damage faults hit at most a minority, except for the -all shapes', () => {
  const some = resolvedCases(({ kind }) => kind === 'disk' || kind === 'damage');
  fc.assert(
    fc.property(some, ({ shape, nodes, fault }) => {
      const isOfAll = shape.shape.endsWith('-all');
      const most = isOfAll ? nodes.length : Math.max(1, nodes.length - quorum(nodes.length));
      expect(fault.victims.length).toBeLessThanOrEqual(most);
      expect(fault.victims.length).toBeGreaterThanOrEqual(isOfAll ? nodes.length : 1);
    }),
  );
});

test('node faults hit the number of voters that their shape specifies', () => {
  const others = ['partition', 'disk', 'damage', 'rolling'];
  const some = resolvedCases(
    (nemesis) => !others.includes(nemesis.kind) && !isAdminOperation(nemesis),
  );
  fc.assert(
    fc.property(some, ({ shape, nodes, fault }) => {
      expect(fault.victims.filter((victim) => !nodes.includes(victim))).toEqual([]);
      const sizes: Record<string, number> = {
        one: 1,
        minority: nodes.length - quorum(nodes.length),
        majority: quorum(nodes.length),
        all: nodes.length,
        leader: 1,
        follower: 1,
        recovery: 1,
        'during-faults': 1,
        'first-start': 1,
        site: 1,
        'site-all': nodes.length,
        response: nodes.length,
        mixed: nodes.length,
        strobe: 1,
        'isolated-back': 1,
        'connected-forward': 1,
      };
      expect(fault.victims.length).toBe(sizes[shape.shape]);
    }),
  );
});

test('slow, reset, loss and bandwidth faults affect exactly the links to and from their victims', () => {
  const kinds = ['slow', 'reset', 'loss', 'bandwidth'];
  const some = resolvedCases(({ kind }) => kinds.includes(kind));
  fc.assert(
    fc.property(some, ({ nemesis, view: { nodes }, fault }) => {
      const touched = nodes.flatMap((from) =>
        nodes
          .filter((to) => to !== from && [from, to].some((node) => fault.victims.includes(node)))
          .map((to) => `${from}->${to}`),
      );
      const links = defined(nemesis.links?.(fault), 'these faults affect links');
      expect(links.map(({ from, to }) => `${from}->${to}`).toSorted()).toEqual(touched.toSorted());
    }),
  );
});

test('a slow fault delays by 50 to 200 ms with a jitter of at most half the delay', () => {
  const some = resolvedCases(({ kind }) => kind === 'slow');
  fc.assert(
    fc.property(some, ({ fault }) => {
      const { delayNs = 0, jitterNs = 0 } = fault.value as Record<string, number>;
      expect(delayNs).toBeGreaterThanOrEqual(50_000_000);
      expect(delayNs).toBeLessThanOrEqual(200_000_000);
      expect(jitterNs).toBeGreaterThan(0);
      expect(jitterNs).toBeLessThanOrEqual(delayNs / 2);
    }),
  );
});

test('clocks step by 0.1 s to 29 days, forward or back', () => {
  const signs = new Set<number>();
  const some = resolvedCases(({ kind }) => kind === 'clock');
  fc.assert(
    fc.property(some, ({ fault }) => {
      const { aheadNs = 0 } = fault.value as Record<string, number>;
      signs.add(Math.sign(aheadNs));
      expect(Math.abs(aheadNs)).toBeGreaterThanOrEqual(1e8);
      expect(Math.abs(aheadNs)).toBeLessThanOrEqual(29 * 86_400 * 1e9);
    }),
  );
  expect(signs).toEqual(new Set([1, -1]));
});

test('a rolling restart hits every voter exactly once', () => {
  const some = resolvedCases(({ kind }) => kind === 'rolling');
  fc.assert(
    fc.property(some, ({ nemesis, fault, nodes }) => {
      const order = defined(nemesis.referencedNodes?.(fault), 'a rolling restart has an order');
      expect(order.toSorted()).toEqual(nodes.toSorted());
      expect(fault.victims).toEqual(nodes);
    }),
  );
});

test('a reset fault resets connections every 200 to 500 ms', () => {
  const some = resolvedCases(({ kind }) => kind === 'reset');
  fc.assert(
    fc.property(some, ({ fault }) => {
      const { everyNs } = fault.value as Record<string, number>;
      expect(everyNs).toBeGreaterThanOrEqual(200_000_000);
      expect(everyNs).toBeLessThanOrEqual(500_000_000);
    }),
  );
});

test('every partition cuts at least one link, and all but one-way cut both directions', () => {
  const some = resolvedCases(({ kind }) => kind === 'partition');
  fc.assert(
    fc.property(some, ({ shape, fault }) => {
      const cut = readAffectedLinks('partition', fault.value);
      expect(cut.length).toBeGreaterThan(0);
      const texts = new Set(cut.map(({ from, to }) => `${from}->${to}`));
      expect(texts.size).toBe(cut.length);
      const isSymmetric = cut.every(({ from, to }) => texts.has(`${to}->${from}`));
      expect(isSymmetric).toBe(shape.shape !== 'one-way');
    }),
  );
});

test('the one, minority and leader partitions isolate each victim and leave the rest connected', () => {
  fc.assert(
    fc.property(partitions('one', 'minority', 'leader'), (situation) => {
      const { nodes, shape, fault } = situation;
      const others = nodes.filter((node) => !fault.victims.includes(node));
      for (const victim of fault.victims)
        expect(reachableFrom(victim, situation)).toEqual([victim]);
      for (const other of others) expect(reachableFrom(other, situation)).toEqual(others);
      expect(others.length).toBeGreaterThanOrEqual(quorum(nodes.length));
      const count = shape.shape === 'minority' ? nodes.length - quorum(nodes.length) : 1;
      expect(fault.victims.length).toBe(count);
    }),
  );
});

test('the halves and leader-minority partitions form two sides, one with exactly a quorum', () => {
  fc.assert(
    fc.property(partitions('halves', 'leader-minority'), (situation) => {
      const { nodes, fault } = situation;
      const others = nodes.filter((node) => !fault.victims.includes(node));
      expect(others.length).toBe(quorum(nodes.length));
      for (const node of nodes) {
        const side = fault.victims.includes(node) ? fault.victims : others;
        expect(reachableFrom(node, situation)).toEqual(side);
      }
    }),
  );
});

test('a partition also cuts its victims off from non-voting nodes', () => {
  const cutting = partitions('one', 'minority', 'majority', 'halves', 'leader', 'leader-minority');
  fc.assert(
    fc.property(cutting, ({ view: { nodes }, fault: { victims, value } }) => {
      const cut = readAffectedLinks('partition', value).map(({ from, to }) => `${from}->${to}`);
      for (const victim of victims) {
        for (const spare of nodes.filter((node) => !victims.includes(node))) {
          expect(cut).toContain(`${victim}->${spare}`);
          expect(cut).toContain(`${spare}->${victim}`);
        }
      }
    }),
  );
});

test('the majority partition isolates a majority, so that no node reaches a quorum', () => {
  fc.assert(
    fc.property(partitions('majority'), (situation) => {
      const { nodes, fault } = situation;
      expect(fault.victims.length).toBe(quorum(nodes.length));
      for (const victim of fault.victims)
        expect(reachableFrom(victim, situation)).toEqual([victim]);
      for (const node of nodes) {
        expect(reachableFrom(node, situation).length).toBeLessThan(quorum(nodes.length));
      }
    }),
  );
});

test('in a ring partition each node reaches a different majority, and none reaches all nodes', () => {
  fc.assert(
    fc.property(partitions('ring'), (situation) => {
      const { nodes, fault } = situation;
      expect(fault.victims).toEqual(nodes);
      const seen = nodes.map((node) => reachableFrom(node, situation));
      for (const some of seen) {
        expect(some.length).toBeGreaterThanOrEqual(quorum(nodes.length));
        expect(some.length).toBeLessThan(nodes.length);
        // Each node keeps the fewest neighbours that still form a majority.
        expect(some.length - 2).toBeLessThan(quorum(nodes.length));
      }
      expect(new Set(seen.map((some) => some.join())).size).toBe(nodes.length);
    }),
  );
});

test('a bridge partition separates two balanced sides, and one node reaches both', () => {
  fc.assert(
    fc.property(partitions('bridge'), (situation) => {
      const { nodes, fault } = situation;
      const [bridge, ...others] = nodes.filter((node) => !fault.victims.includes(node));
      expect(others).toEqual([]);
      expect(reachableFrom(defined(bridge, 'one node is not a victim'), situation)).toEqual(nodes);
      const sides = new Map(
        fault.victims.map((node) => {
          const side = reachableFrom(node, situation).filter((seen) => seen !== bridge);
          return [side.join(), side];
        }),
      );
      const sizes = [...sides.values()].map((side) => side.length).toSorted((a, b) => a - b);
      expect(sizes.length).toBe(2);
      expect(sizes[0]).toBe(Math.floor((nodes.length - 1) / 2));
      expect(sizes[1]).toBe(Math.ceil((nodes.length - 1) / 2));
    }),
  );
});

test('a one-way partition cuts either all outgoing or all incoming links of one voter', () => {
  const directions = new Set<string>();
  fc.assert(
    fc.property(partitions('one-way'), (situation) => {
      const { nodes, fault } = situation;
      const victim = defined(fault.victims[0], 'the fault has a victim');
      expect(fault.victims).toEqual([victim]);
      const others = nodes.filter((node) => node !== victim);
      const isMute = reachableFrom(victim, situation).length === 1;
      directions.add(isMute ? 'mute' : 'deaf');
      expect(reachableFrom(victim, situation)).toEqual(isMute ? [victim] : nodes);
      for (const other of others) {
        expect(reachableFrom(other, situation)).toEqual(isMute ? nodes : others);
      }
    }),
  );
  expect(directions).toEqual(new Set(['mute', 'deaf']));
});

test('any JSON fault value yields either valid links or a usage error', () => {
  const names = fc.constantFrom('n1', 'n2', 'n3', '', 7, null);
  const strange = fc.oneof(
    fc.jsonValue(),
    fc.record({ groups: fc.array(fc.array(names, { maxLength: 3 }), { maxLength: 3 }) }),
    fc.record({
      links: fc.array(fc.constantFrom('n1->n2', 'n2->n1', 'n1-n2', '->n1', 'n1->n1', 3)),
    }),
  );
  fc.assert(
    fc.property(strange, (value) => {
      const fault: ResolvedFault = {
        victims: [nodeId('n1')],
        leader: undefined,
        value: value as ResolvedFault['value'],
      };
      for (const nemesis of nemeses.values()) {
        const { links, refusal } = linksOrError(nemesis, fault);
        expect(links?.length).not.toBe(0);
        expect((links ?? []).filter(({ from, to }) => from === to)).toEqual([]);
        const named = (links ?? []).flatMap(({ from, to }) => [from, to]);
        expect(named.filter((node) => !/^n[123]$/.test(node))).toEqual([]);
        expect([undefined, 'GONG-E131', 'GONG-E133', 'GONG-E134']).toContain(refusal?.code);
        expect([undefined, 'usage']).toContain(refusal?.kind);
      }
    }),
    { numRuns: 500 },
  );
});

function linksOrError(nemesis: Nemesis, fault: ResolvedFault) {
  try {
    if (isAdminOperation(nemesis)) nemesis.validateFault?.(fault);
    return { links: nemesis.links?.(fault) };
  } catch (error) {
    if (error instanceof UserError) return { refusal: error };
    throw error;
  }
}
