import type { Link, NodeId } from '../src/contracts/names.ts';
import type {
  ClusterView,
  Nemesis,
  NemesisShape,
  ResolvedFault,
} from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { leavesMajorityOfEachRole } from '../src/lib/roles.ts';
import { cutOffSide, linksCut } from './cut-evidence.ts';
import { buildDirectedShape, DIRECTED_SHAPES_HINT, directedLinksCut } from './directed-links.ts';
import { election } from './evidence.ts';
import {
  groupsIsolatingNodes,
  readAffectedLinks,
  readClusterLinks,
  makeLinksValue,
} from './fault-value.ts';
import {
  excludeNodes,
  sortInClusterOrder,
  largestMinoritySize,
  pickFollower,
  quorumSize,
  makeRandomVoterChooser,
  type VictimChooser,
} from './node-shapes.ts';
import { buildRoleLinkShape, servicesCut } from './role-links.ts';

export const ONE_WAY_PARTITION = 'partition:one-way';

/** A partition that cuts its victims off from every quorum. */
interface IsolatingPartition extends Pick<
  NemesisShape,
  'shape' | 'about' | 'needsLeader' | 'isOnlyByName' | 'nodesMinWithoutQuorum'
> {
  readonly hitsLeader?: boolean;
  /** Whether the victims are cut off from each other too. By default they form one side. */
  readonly isolatesEach?: boolean;
  readonly choose: VictimChooser;
}

const ISOLATING_PARTITIONS: readonly IsolatingPartition[] = [
  {
    shape: 'one',
    about: 'isolates one random node',
    nodesMinWithoutQuorum: 2,
    choose: ({ voters }, random) => [random.pick(voters)],
  },
  {
    shape: 'minority',
    about: 'isolates each node of a random minority',
    isolatesEach: true,
    choose: makeRandomVoterChooser(largestMinoritySize),
  },
  {
    shape: 'majority',
    about: 'isolates each node of a random majority, so no quorum remains',
    isolatesEach: true,
    // The remaining nodes have no quorum either, but only the isolated nodes count as victims.
    choose: makeRandomVoterChooser(quorumSize),
  },
  {
    shape: 'halves',
    about: 'splits the nodes into two random sides, one with a quorum',
    // With an even node count, the larger side gets half plus one. Equal halves would only show
    // that a store without a quorum waits.
    choose: ({ voters }, random) => random.shuffle(voters).slice(quorumSize(voters.length)),
  },
  {
    shape: 'leader',
    about: 'isolates the leader',
    hitsLeader: true,
    choose: ({ leader }) => (leader === undefined ? undefined : [leader]),
  },
  {
    shape: 'leader-minority',
    about: 'cuts off the largest minority that includes the leader',
    hitsLeader: true,
    choose: pickMinorityWithLeader,
  },
  {
    shape: 'follower',
    about: 'isolates one random follower',
    needsLeader: true,
    isOnlyByName: true,
    choose: pickFollower,
  },
];

function makeIsolatingShape(definition: IsolatingPartition): NemesisShape {
  const { hitsLeader = false, isolatesEach = false, choose, ...named } = definition;
  // Non-voters join the majority, so they cannot relay traffic.
  const valueForVictims = (victims: readonly NodeId[], nodes: readonly NodeId[]) => ({
    groups: isolatesEach
      ? groupsIsolatingNodes(nodes, victims)
      : [sortInClusterOrder(nodes, victims), excludeNodes(nodes, victims)],
  });
  return {
    ...named,
    hitsLeader,
    nodesMin: 3,
    evidence: hitsLeader ? [cutOffSide, election] : [cutOffSide],
    valueForVictims,
    resolve(view, random) {
      const chosen = choose(view, random);
      if (chosen === undefined) return undefined;
      const victims = sortInClusterOrder(view.nodes, chosen);
      const leader = hitsLeader ? view.leader : undefined;
      return { victims, leader, value: valueForVictims(victims, view.nodes) };
    },
  };
}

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
      const ends = voters.filter((node) => node !== bridge);
      return resolveBridge(voters, random.shuffle(ends).slice(Math.floor(ends.length / 2)), bridge);
    },
    // The bridge may be a leader that the target does not report. It changes places with an end.
    replaceIfIdle({ victims: [bridge, ...ends] }, { voters }) {
      const others = excludeNodes(voters, ends).filter((node) => node !== bridge);
      return resolveBridge(
        voters,
        [...others, ...ends].slice(0, Math.ceil(voters.length / 2) - 1),
        bridge,
      );
    },
  },
  {
    shape: 'one-way',
    about: 'cuts either the outgoing or the incoming links of one random node',
    hitsLeader: false,
    nodesMin: 3,
    nodesMinWithoutQuorum: 2,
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
    // A node may only respond on connections that its peers dial.
    replaceIfIdle(resolved) {
      const links = readAffectedLinks('partition', resolved.value);
      const reversed = links.map(({ from, to }) => ({ from: to, to: from }));
      return { ...resolved, value: makeLinksValue(reversed) };
    },
  },
];

/**
 * Cuts links between nodes. Clients still reach every node, which exposes a store that serves from
 * the minority side. With link proxies, a directed link consists of the connections that a node dials.
 */
export const partition: Nemesis = {
  kind: 'partition',
  requires: 'links',
  effects: ['cuts-links'],
  about: 'cuts links between nodes; clients still reach every node',
  band: { label: 'partition', light: '#b45309', dark: '#fbbf24' },
  shapes: [...ISOLATING_PARTITIONS.map(makeIsolatingShape), ...PARTIAL_PARTITIONS],
  parseShape(name) {
    const directed = buildDirectedShape(name, directedLinksCut);
    if (directed === undefined) return buildRoleLinkShape(name, servicesCut);
    return { ...directed, countsAs: ONE_WAY_PARTITION };
  },
  shapeHint: `${DIRECTED_SHAPES_HINT}; partition:from=ROLE cuts a node off from a role, or from the clients`,
  async inject(cluster, { value }) {
    const control = defined(cluster.links, 'the partition fault requires link control');
    return control.cut(readClusterLinks(cluster, partition.kind, value));
  },
  healAll: async (cluster) => cluster.links?.healAll(),
  links: ({ value }) => readAffectedLinks(partition.kind, value),
};

function resolveBridge(
  voters: readonly NodeId[],
  half: readonly NodeId[],
  bridge: NodeId | undefined,
): ResolvedFault {
  const ends = voters.filter((node) => node !== bridge);
  const groups = [sortInClusterOrder(ends, half), excludeNodes(ends, half)];
  const value = { groups, bridge: defined(bridge, 'no voter can serve as the bridge') };
  return { victims: ends, leader: undefined, value };
}

function pickMinorityWithLeader(
  { voters, roles, leader }: ClusterView,
  random: SeededRandomGenerator,
) {
  if (leader === undefined) return undefined;
  const others: NodeId[] = [];
  for (const node of random.shuffle(excludeNodes(voters, [leader]))) {
    // An election may need a majority of each role.
    if (leavesMajorityOfEachRole([leader, ...others, node], roles)) others.push(node);
  }
  return [leader, ...others.slice(0, largestMinoritySize(voters.length) - 1)];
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
