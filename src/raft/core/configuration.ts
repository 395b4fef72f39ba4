import { assert, defined } from '../../lib/assert.ts';
import { type LogIndex, logIndex, type NodeId, type Configuration } from './types.ts';

/** The configuration of a new node that waits to join a cluster. Such a node starts no election. */
export const NO_CONFIGURATION: Configuration = {
  voters: [],
  outgoing: [],
  learners: [],
  addresses: new Map(),
};

export function makeConfiguration(
  voters: readonly NodeId[],
  more: Partial<Omit<Configuration, 'voters'>> = {},
): Configuration {
  const configuration = { ...NO_CONFIGURATION, voters, ...more };
  const { outgoing, learners } = configuration;
  assert(voters.length > 0, 'a configuration must have at least one voter');
  for (const list of [voters, outgoing, learners]) {
    assert(new Set(list).size === list.length, 'a configuration must not list a member twice');
  }
  assert(
    !learners.some((learner) => isVoter(configuration, learner)),
    'a learner must not also be a voter',
  );
  return configuration;
}

export function isJoint(configuration: Configuration): boolean {
  return configuration.outgoing.length > 0;
}

/** Whether the node votes in either half of a joint configuration. */
export function isVoter(configuration: Configuration, node: NodeId): boolean {
  return configuration.voters.includes(node) || configuration.outgoing.includes(node);
}

export function isMember(configuration: Configuration, node: NodeId): boolean {
  return isVoter(configuration, node) || configuration.learners.includes(node);
}

/** Returns the voters of both halves of a joint configuration, without duplicates. */
export function allVoters({ voters, outgoing }: Configuration): readonly NodeId[] {
  if (outgoing.length === 0) return voters;
  return [...voters, ...outgoing.filter((node) => !voters.includes(node))];
}

/** Returns the voters followed by the learners, without duplicates. */
export function members(configuration: Configuration): readonly NodeId[] {
  const { learners } = configuration;
  const voters = allVoters(configuration);
  return learners.length === 0 ? voters : [...voters, ...learners];
}

/** Whether `agrees` holds for a majority of the voters (of both halves during joint consensus). */
export function hasQuorum(
  configuration: Configuration,
  agrees: (voter: NodeId) => boolean,
): boolean {
  const { voters, outgoing } = configuration;
  if (!hasMajorityAgreement(voters, agrees)) return false;
  return outgoing.length === 0 || hasMajorityAgreement(outgoing, agrees);
}

/** Checks a single voter set. Use `hasQuorum` for cluster decisions. */
export function hasMajorityAgreement(
  voters: readonly NodeId[],
  agrees: (voter: NodeId) => boolean,
): boolean {
  let agreeing = 0;
  for (const voter of voters) if (agrees(voter)) agreeing += 1;
  return agreeing >= majoritySize(voters);
}

/**
 * Returns the greatest value that a quorum has reached, such as a match index (§5.3, §6) or a time
 * of last contact. Returns -Infinity if there are no voters.
 */
export function highestReachedByQuorum(
  configuration: Configuration,
  of: (voter: NodeId) => number,
): number {
  const { voters, outgoing } = configuration;
  const value = highestReachedByMajority(voters, of);
  return outgoing.length === 0 ? value : Math.min(value, highestReachedByMajority(outgoing, of));
}

function highestReachedByMajority(
  voters: readonly NodeId[],
  of: (voter: NodeId) => number,
): number {
  if (voters.length === 0) return -Infinity;
  // Insertion sort is used because this runs several times per step, on a handful of voters.
  let count = 0;
  for (const voter of voters) {
    const value = of(voter);
    let at = count++;
    for (; at > 0; at--) {
      const before = defined(descending[at - 1], 'the insertion sort must stay within its array');
      if (before >= value) break;
      descending[at] = before;
    }
    descending[at] = value;
  }
  return defined(
    descending[majoritySize(voters) - 1],
    'a configuration must have at least one voter',
  );
}

/** A scratch array that `highestReachedByMajority` reuses to avoid allocation. */
const descending: number[] = [];

/**
 * Returns the highest index that a quorum has stored.
 *
 * @see Raft §5.3, §5.4.2. The caller must also check that entry's term: counting replicas commits
 *   only entries of the leader's current term.
 */
export function quorumMatchIndex(
  configuration: Configuration,
  matchIndex: (voter: NodeId) => LogIndex,
): LogIndex {
  return logIndex(highestReachedByQuorum(configuration, matchIndex));
}

export function isSameSet(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((node) => b.includes(node));
}

function majoritySize(voters: readonly NodeId[]): number {
  return Math.floor(voters.length / 2) + 1;
}
