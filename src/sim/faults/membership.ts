import { assertNever } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { SimCluster } from '../cluster.ts';
import { hasUndamagedDiskMajority } from '../admin.ts';

/** Which voters a change removes: the leader first, only followers, or any. */
export type RemovedVoterRole = 'leader' | 'follower' | 'any';

/** A membership change relative to the current voters. The available nodes cap the counts. */
export type RelativeMembershipChange =
  | { readonly type: 'add'; readonly count: number }
  | { readonly type: 'remove'; readonly count: number; readonly of: RemovedVoterRole }
  /** Adds as many voters as it removes. */
  | { readonly type: 'replace'; readonly count: number; readonly of: RemovedVoterRole }
  /** Sets the voters regardless of the current ones. */
  | { readonly type: 'set'; readonly voters: readonly string[] };

/**
 * Requests a membership change, retrying until a node confirms it or the fault ends. A change in
 * progress is not cancelled.
 */
export interface MembershipFault {
  readonly type: 'membership';
  readonly aim: RelativeMembershipChange;
  /** Whether the previous voters are requested again when the fault ends. */
  readonly isUndone: boolean;
}

const RETRY_DELAY_RANGE_NS = { minNs: 20 * MILLISECOND, maxNs: 400 * MILLISECOND };
/** The undo continues after the fault has ended, so its attempts need a limit. */
const CHANGE_REQUEST_ATTEMPTS_MAX = 200;

export function injectMembershipFault(
  cluster: SimCluster,
  { aim, isUndone }: MembershipFault,
  random: SeededRandomGenerator,
): AsyncDisposable {
  const before = currentVoters(cluster);
  const voters = chooseNewVoters(cluster, aim, random.fork('aim'));
  let isOver = false;
  if (voters !== undefined)
    void requestChangeWithRetries(cluster, voters, random.fork('ask'), () => isOver);
  return {
    [Symbol.asyncDispose]: async () => {
      isOver = true;
      const isBack = isUndone && voters !== undefined && hasUndamagedDiskMajority(cluster, before);
      if (isBack) void requestChangeWithRetries(cluster, before, random.fork('undo'), () => false);
    },
  };
}

function currentVoters({ nodes, configuration }: SimCluster): readonly NodeId[] {
  return nodes.filter((node) => configuration.voters.includes(node));
}

/** Returns the new voters, or undefined if they are unchanged or mostly damaged. */
function chooseNewVoters(
  cluster: SimCluster,
  aim: RelativeMembershipChange,
  random: SeededRandomGenerator,
): readonly NodeId[] | undefined {
  const { nodes, damaged } = cluster;
  const current = currentVoters(cluster);
  const others = random.shuffle(
    nodes.filter((node) => !current.includes(node) && !damaged.has(node)),
  );
  let wished: readonly string[];
  if (aim.type === 'set') wished = aim.voters;
  else if (aim.type === 'add') wished = [...current, ...others.slice(0, aim.count)];
  else {
    const leavingMax = aim.type === 'remove' ? current.length - 1 : others.length;
    const leaving = pickLeavingVoters(cluster, current, aim, random).slice(0, leavingMax);
    const joining = aim.type === 'remove' ? [] : others.slice(0, leaving.length);
    wished = [...current.filter((node) => !leaving.includes(node)), ...joining];
  }
  const voters = nodes.filter((node) => wished.includes(node));
  const isSame = voters.length === current.length && voters.every((one) => current.includes(one));
  return isSame || !hasUndamagedDiskMajority(cluster, voters) ? undefined : voters;
}

function pickLeavingVoters(
  { leader }: SimCluster,
  current: readonly NodeId[],
  { count, of }: { readonly count: number; readonly of: RemovedVoterRole },
  random: SeededRandomGenerator,
): readonly NodeId[] {
  const shuffled = random.shuffle(current);
  const isLeader = (node: NodeId): boolean => node === leader;
  const followers = shuffled.filter((node) => !isLeader(node));
  switch (of) {
    case 'leader':
      return [...shuffled.filter(isLeader), ...followers].slice(0, count);
    case 'follower':
      return followers.slice(0, count);
    case 'any':
      return shuffled.slice(0, count);
    default:
      return assertNever(of);
  }
}

async function requestChangeWithRetries(
  cluster: SimCluster,
  voters: readonly NodeId[],
  random: SeededRandomGenerator,
  isOver: () => boolean,
): Promise<void> {
  const { requestTimeoutNs } = cluster.profile.node;
  for (let attempt = 0; attempt < CHANGE_REQUEST_ATTEMPTS_MAX && !isOver(); attempt++) {
    const via = random.pick(cluster.nodes);
    const deadlineNs = random.integer(requestTimeoutNs, 8 * requestTimeoutNs);
    const reply = await cluster.changeMembers(via, voters, { deadlineNs, random });
    if (reply.type === 'ok') return;
    await cluster.sleep(random.integer(RETRY_DELAY_RANGE_NS.minNs, RETRY_DELAY_RANGE_NS.maxNs));
  }
}
