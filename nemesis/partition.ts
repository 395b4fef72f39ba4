import type { Cluster } from '../src/contracts/cluster.ts';
import type { Link, NodeId } from '../src/contracts/names.ts';
import type {
  ClusterView,
  Nemesis,
  NemesisShape,
  ResolvedFault,
} from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import type { Random } from '../src/lib/prng.ts';
import { sparesMajorityOfEachRole } from '../src/lib/roles.ts';
import { cutOffSide, linksCut } from './cut-evidence.ts';
import { election } from './evidence.ts';
import {
  groupsIsolatingNodes,
  readAffectedLinks,
  readClusterLinks,
  makeLinksValue,
} from './fault-value.ts';
import { largestMinoritySize, pickFollower, quorumSize } from './node-shapes.ts';

/** The shapes that cut the victims off from every quorum. */
const ISOLATING_PARTITIONS: readonly NemesisShape[] = [
  {
    shape: 'one',
    about: 'isolates one random node',
    hitsLeader: false,
    nodesMin: 3,
    evidence: [cutOffSide],
    valueOn: twoSidesValue,
    resolve: ({ nodes, voters }, random) => splitClusterInTwo(nodes, [random.pick(voters)]),
  },
  {
    shape: 'minority',
    about: 'isolates each node of a random minority',
    hitsLeader: false,
    nodesMin: 3,
    evidence: [cutOffSide],
    valueOn: isolationParameters,
    resolve: (view, random) =>
      isolateRandomVoters(view, random, largestMinoritySize(view.voters.length)),
  },
  {
    shape: 'majority',
    about: 'isolates each node of a random majority, so no quorum remains',
    hitsLeader: false,
    nodesMin: 3,
    evidence: [cutOffSide],
    valueOn: isolationParameters,
    // The remaining nodes have no quorum either, but only the isolated nodes count as victims.
    resolve: (view, random) => isolateRandomVoters(view, random, quorumSize(view.voters.length)),
  },
  {
    shape: 'halves',
    about: 'splits the nodes into two random sides, one with a quorum',
    hitsLeader: false,
    nodesMin: 3,
    evidence: [cutOffSide],
    valueOn: twoSidesValue,
    // With an even node count, the larger side gets half plus one. Equal halves would only show
    // that a store without a quorum waits.
    resolve: ({ nodes, voters }, random) =>
      splitClusterInTwo(nodes, random.shuffle(voters).slice(quorumSize(voters.length))),
  },
  {
    shape: 'leader',
    about: 'isolates the leader',
    hitsLeader: true,
    nodesMin: 3,
    evidence: [cutOffSide, election],
    valueOn: twoSidesValue,
    resolve: ({ nodes, leader }) =>
      leader === undefined ? undefined : splitClusterInTwo(nodes, [leader], leader),
  },
  {
    shape: 'leader-minority',
    about: 'cuts off the largest minority that includes the leader',
    hitsLeader: true,
    nodesMin: 3,
    evidence: [cutOffSide, election],
    valueOn: twoSidesValue,
    resolve(view, random) {
      const { nodes, leader } = view;
      if (leader === undefined) return undefined;
      return splitClusterInTwo(
        nodes,
        [leader, ...pickLeaderCompanions(view, leader, random)],
        leader,
      );
    },
  },
  {
    shape: 'follower',
    about: 'isolates one random follower',
    hitsLeader: false,
    needsLeader: true,
    isOnlyByName: true,
    nodesMin: 3,
    evidence: [cutOffSide],
    valueOn: twoSidesValue,
    resolve(view, random) {
      const follower = pickFollower(view, random);
      return follower && splitClusterInTwo(view.nodes, follower);
    },
  },
];

/**
 * The shapes that leave indirect or one-way paths. The victims are the endpoints of the cut links,
 * and their clients need not be affected.
 */
const PARTIAL_PARTITIONS: readonly NemesisShape[] = [
  {
    shape: 'ring',
    about: 'each node reaches a different majority: its neighbours on a random ring',
    hitsLeader: false,
    // With three nodes, all nodes are neighbours and no link would be cut.
    nodesMin: 4,
    evidence: [linksCut],
    resolve({ voters }, random) {
      const links = nonNeighbourLinks(random.shuffle(voters), voters);
      return { victims: voters, leader: undefined, value: makeLinksValue(links) };
    },
  },
  {
    shape: 'bridge',
    about: 'two random sides, connected only through one bridge node',
    hitsLeader: false,
    nodesMin: 3,
    evidence: [linksCut],
    resolve({ voters, leader, hasLeader = false, onlyFollowersDial = false }, random) {
      // The leader must be known so that it is not chosen as the bridge. Otherwise no traffic would
      // try to cross the cut.
      if ((hasLeader || onlyFollowersDial) && leader === undefined) return undefined;
      const [bridge] = random.shuffle(voters.filter((node) => node !== leader));
      const others = random.shuffle(voters.filter((node) => node !== bridge));
      const half = new Set(others.slice(Math.floor(others.length / 2)));
      const ends = voters.filter((node) => node !== bridge);
      const groups = [
        ends.filter((node) => half.has(node)),
        ends.filter((node) => !half.has(node)),
      ];
      const value = { groups, bridge: defined(bridge, 'a bridge has at least three nodes') };
      return { victims: ends, leader: undefined, value };
    },
  },
  {
    shape: 'one-way',
    about: 'cuts either the outgoing or the incoming links of one random node',
    hitsLeader: false,
    nodesMin: 3,
    evidence: [linksCut],
    resolve({ nodes, voters, leader, onlyFollowersDial = false }, random) {
      if (onlyFollowersDial && leader === undefined) return undefined;
      const victim = random.pick(voters);
      const sends = onlyFollowersDial ? victim !== leader : random.pick([true, false]);
      const others = nodes.filter((node) => node !== victim);
      const links = others.map((other) =>
        sends ? { from: victim, to: other } : { from: other, to: victim },
      );
      return { victims: [victim], leader: undefined, value: makeLinksValue(links) };
    },
  },
];

/**
 * Cuts links between nodes. Clients still reach every node, which exposes a store that serves from
 * the minority side. A directed link is a connection that a node dials, so a one-way cut works for
 * stores that send only on connections they dialled.
 */
export const partition: Nemesis = {
  kind: 'partition',
  requires: 'links',
  about: 'cuts links between nodes; clients still reach every node',
  band: { label: 'partition', light: '#b45309', dark: '#fbbf24' },
  shapes: [...ISOLATING_PARTITIONS, ...PARTIAL_PARTITIONS],
  inject: injectPartition,
  async healAll(cluster) {
    await cluster.links?.healAll();
  },
  links: ({ value }) => readAffectedLinks(partition.kind, value),
};

async function injectPartition(
  cluster: Cluster,
  { value }: ResolvedFault,
): Promise<AsyncDisposable> {
  const control = defined(cluster.links, 'the partition fault requires link control');
  return control.cut(readClusterLinks(cluster, partition.kind, value));
}

/** Picks the nodes that join the leader in the largest minority: one of 5 nodes, none of 3. */
function pickLeaderCompanions(
  { voters, roles }: ClusterView,
  leader: NodeId,
  random: Random,
): NodeId[] {
  const others = random.shuffle(voters.filter((node) => node !== leader));
  const chosen: NodeId[] = [];
  for (const node of others) {
    // An election may need a majority of each role.
    if (sparesMajorityOfEachRole([leader, ...chosen, node], roles)) chosen.push(node);
  }
  return chosen.slice(0, largestMinoritySize(voters.length) - 1);
}

/** Splits the nodes into two sides. Non-voters join the majority, so they cannot relay traffic. */
function splitClusterInTwo(
  nodes: readonly NodeId[],
  minority: readonly NodeId[],
  leader?: NodeId,
): ResolvedFault {
  // Sort by node order so that equivalent faults have equal values.
  const cutOff = nodes.filter((node) => minority.includes(node));
  const rest = nodes.filter((node) => !minority.includes(node));
  return { victims: cutOff, leader, value: { groups: [cutOff, rest] } };
}

/** Returns the fault value that puts all victims on one side. */
function twoSidesValue(
  victims: readonly NodeId[],
  nodes: readonly NodeId[],
): ResolvedFault['value'] {
  return splitClusterInTwo(nodes, victims).value;
}

/** Returns the fault value that isolates each victim. */
function isolationParameters(
  victims: readonly NodeId[],
  nodes: readonly NodeId[],
): ResolvedFault['value'] {
  return { groups: groupsIsolatingNodes(nodes, victims) };
}

/** Isolates `count` random voters and leaves the other nodes connected. */
function isolateRandomVoters(
  { nodes, voters }: ClusterView,
  random: Random,
  count: number,
): ResolvedFault {
  const chosen = random.shuffle(voters).slice(0, count);
  const alone = nodes.filter((node) => chosen.includes(node));
  return {
    victims: alone,
    leader: undefined,
    value: { groups: groupsIsolatingNodes(nodes, alone) },
  };
}

/**
 * Returns the links to cut so that each node keeps just enough ring neighbours to form a majority.
 * With four or more nodes, no node reaches all others and no two nodes reach the same set.
 *
 * @param nodes - the nodes of `ring`, in the order in which to list the links
 */
function nonNeighbourLinks(ring: readonly NodeId[], nodes: readonly NodeId[]): readonly Link[] {
  const reach = Math.ceil((quorumSize(ring.length) - 1) / 2);
  const areApart = (from: NodeId, to: NodeId): boolean => {
    const steps = Math.abs(ring.indexOf(from) - ring.indexOf(to));
    return Math.min(steps, ring.length - steps) > reach;
  };
  return nodes.flatMap((from) =>
    nodes.filter((to) => areApart(from, to)).map((to) => ({ from, to })),
  );
}
