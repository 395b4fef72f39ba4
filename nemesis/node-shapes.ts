import type { EvidenceRequirement } from '../src/contracts/evidence.ts';
import type { ClusterView, NemesisShape } from '../src/contracts/nemesis.ts';
import type { NodeId } from '../src/contracts/names.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { excludeFrontends } from '../src/lib/roles.ts';
import { election } from './evidence.ts';

export function quorumSize(nodes: number): number {
  return Math.floor(nodes / 2) + 1;
}

/** Returns the number of nodes that can fail while the rest keep a quorum. */
export function largestMinoritySize(nodes: number): number {
  return nodes - quorumSize(nodes);
}

/** Sorts `some` in the order of `nodes`, so that equivalent faults have equal values. */
export function sortInClusterOrder(nodes: readonly NodeId[], some: readonly NodeId[]): NodeId[] {
  return nodes.filter((node) => some.includes(node));
}

export function excludeNodes(nodes: readonly NodeId[], some: readonly NodeId[]): NodeId[] {
  return nodes.filter((node) => !some.includes(node));
}

/** The properties of a fault kind that uses the standard victim selections. */
interface NodeShapesOptions {
  readonly evidence: readonly EvidenceRequirement[];
  /** Whether a leader that is hit must be replaced. Such a fault lasts until the election. */
  readonly deposesLeader?: boolean;
  /** The smallest cluster that the fault kind supports; by default one node. */
  readonly nodesMin?: number;
  /** Builds the fault's value; by default it only lists the victims. */
  readonly valueForVictims?: NemesisShape['valueForVictims'];
}

/** Chooses among the voters only, since the test is about how the remaining voters behave. */
export type VictimChooser = (
  view: ClusterView,
  random: SeededRandomGenerator,
) => readonly NodeId[] | undefined;

interface VictimSelection {
  readonly shape: string;
  readonly about: string;
  readonly nodesMin: number;
  readonly choose: VictimChooser;
}

/** @param count - returns the number of victims for a number of voters */
export function makeRandomVoterChooser(count: (voters: number) => number): VictimChooser {
  return ({ voters }, random) => random.shuffle(voters).slice(0, count(voters.length));
}

const VICTIM_SELECTIONS: readonly VictimSelection[] = [
  { shape: 'one', about: 'one random node', nodesMin: 1, choose: makeRandomVoterChooser(() => 1) },
  {
    shape: 'minority',
    about: 'a random minority of nodes',
    nodesMin: 3,
    choose: makeRandomVoterChooser(largestMinoritySize),
  },
  {
    shape: 'majority',
    about: 'a random majority of nodes, so the rest has no quorum',
    nodesMin: 3,
    choose: makeRandomVoterChooser(quorumSize),
  },
  { shape: 'all', about: 'every node', nodesMin: 2, choose: ({ voters }) => voters },
];

/** Picks a random follower. Returns undefined while no leader is known. */
export function pickFollower(
  { leader, voters, roles }: ClusterView,
  random: SeededRandomGenerator,
): NodeId[] | undefined {
  const followers = excludeFrontends(voters, roles).filter((node) => node !== leader);
  return leader === undefined || followers.length === 0 ? undefined : [random.pick(followers)];
}

const FOLLOWER_SELECTION: VictimSelection = {
  shape: 'follower',
  about: 'one random follower',
  // With two nodes, the leader would lose its quorum.
  nodesMin: 3,
  choose: pickFollower,
};

/**
 * Returns the shapes `one`, `minority`, `majority`, `all`, `leader` and `follower`. Only `leader`
 * can require an election: without a quorum no node is elected before the heal, and a random victim
 * may be a follower.
 */
export function makeVictimSelectionShapes(options: NodeShapesOptions): readonly NemesisShape[] {
  const { evidence, deposesLeader = false, nodesMin = 1 } = options;
  const { valueForVictims = (victims) => ({ nodes: victims }) } = options;
  const leader: VictimSelection = {
    shape: 'leader',
    about: 'the leader',
    // With two nodes, the remaining node has no quorum to be elected.
    nodesMin: deposesLeader ? 3 : 1,
    // A leader that is removing itself is no longer a voter and will soon be replaced.
    choose: ({ leader, voters }) =>
      leader === undefined || !voters.includes(leader) ? undefined : [leader],
  };
  return [...VICTIM_SELECTIONS, leader, FOLLOWER_SELECTION].map((choice) => {
    const isLeader = choice === leader;
    const hitsLeader = isLeader && deposesLeader;
    return {
      shape: choice.shape,
      about: choice.about,
      hitsLeader,
      ...(choice.shape === 'all' && { strikesAll: true }),
      ...(isLeader && { needsLeader: true }),
      ...(choice === FOLLOWER_SELECTION && { needsLeader: true, isOnlyByName: true }),
      nodesMin: Math.max(nodesMin, choice.nodesMin),
      evidence: hitsLeader ? [...evidence, election] : evidence,
      resolve(view, random) {
        const chosen = choice.choose(view, random);
        if (chosen === undefined) return undefined;
        const victims = sortInClusterOrder(view.voters, chosen);
        const value = valueForVictims(victims, view.nodes, random);
        return { victims, leader: isLeader ? view.leader : undefined, value };
      },
      valueForVictims,
    };
  });
}
