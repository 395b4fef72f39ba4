import type {
  AdminOutcome,
  AdminOperationRecord,
  MembershipControl,
} from '../contracts/cluster.ts';
import { assertNever } from '../lib/assert.ts';
import { MILLISECOND } from '../lib/duration.ts';
import type { NodeId } from '../raft/core/types.ts';
import type { MembershipChangeReply, SimNode } from './node.ts';
import type { Simulation } from './simulation.ts';
import type { SeededRandomGenerator } from '../lib/prng.ts';
import type { DriverStatus } from '../raft/driver/driver.ts';
import type { SimProfile } from './profile.ts';

/** The part of a simulated cluster that an operator uses. */
interface AdministeredCluster {
  readonly nodes: readonly NodeId[];
  readonly profile: SimProfile;
  readonly leader: NodeId | undefined;
  readonly damaged: ReadonlySet<NodeId>;
  node(id: string): SimNode;
  changeMembers(
    via: NodeId,
    voters: readonly NodeId[],
    options: { readonly deadlineNs: number; readonly random: SeededRandomGenerator },
  ): Promise<MembershipChangeReply>;
  nodeStatuses(): readonly DriverStatus[];
}

/** The limit in election timeouts. A change may wait for an election and for catch-up. */
const ADMIN_DEADLINE_ELECTION_TIMEOUTS = 15;
const RETRY_DELAY_NS = 100 * MILLISECOND;
const NO_LEADER_OUTCOME: AdminOutcome = { type: 'refused', error: 'no leader was available' };
const TIMEOUT_OUTCOME: AdminOutcome = { type: 'unknown', error: 'no answer in time' };

/** Creates a membership control that retries at the current leader, like an operator. */
export function makeMembershipControl(
  sim: Simulation,
  cluster: AdministeredCluster,
  first: number,
): MembershipControl {
  let changes = 0;
  return {
    first: cluster.nodes.slice(0, first),
    members: async (node) => {
      const reported = node && cluster.node(node).status()?.members;
      if (node === undefined || reported === undefined) return undefined;
      const named = (names: readonly string[]): readonly NodeId[] =>
        cluster.nodes.filter((one) => names.includes(one));
      return {
        node,
        voters: named(reported.voters),
        outgoing: named(reported.outgoing),
        learners: named(reported.learners),
        isCommitted: reported.committed,
      };
    },
    changeVoters: (voters) => requestMembershipChange(sim, cluster, voters, changes++),
  };
}

async function requestMembershipChange(
  sim: Simulation,
  cluster: AdministeredCluster,
  voters: readonly NodeId[],
  changeNumber: number,
): Promise<AdminOperationRecord> {
  const random = sim.forkRandom(`membership/${changeNumber}`);
  const { electionTimeout, requestTimeoutNs } = cluster.profile.node;
  const startedNs = sim.now();
  const endNs = startedNs + ADMIN_DEADLINE_ELECTION_TIMEOUTS * electionTimeout.maxNs;
  let outcome = NO_LEADER_OUTCOME;
  let attempts = 0;
  // Never request a configuration whose quorum depends on damaged disks.
  while (hasUndamagedDiskMajority(cluster, voters) && sim.now() < endNs) {
    const { leader } = cluster;
    if (leader !== undefined) {
      attempts++;
      const deadlineNs = 8 * requestTimeoutNs;
      const reply = await cluster.changeMembers(leader, voters, { deadlineNs, random });
      outcome = toAdminOutcome(reply);
      if (outcome.type === 'done') break;
    }
    await sim.sleep(RETRY_DELAY_NS);
  }
  return { asked: voters, outcome, attempts, startedNs, endedNs: sim.now() };
}

function toAdminOutcome(reply: MembershipChangeReply): AdminOutcome {
  switch (reply.type) {
    case 'ok':
      return { type: 'done' };
    case 'refused':
    case 'unknown':
      return { type: reply.type, error: reply.error };
    case 'lost':
      return TIMEOUT_OUTCOME;
    default:
      return assertNever(reply);
  }
}

/** Transfers leadership, retrying at the current leader like an operator. */
export async function requestLeaderTransfer(
  sim: Simulation,
  cluster: AdministeredCluster,
  to: NodeId,
): Promise<AdminOperationRecord> {
  const startedNs = sim.now();
  const endNs =
    startedNs + ADMIN_DEADLINE_ELECTION_TIMEOUTS * cluster.profile.node.electionTimeout.maxNs;
  let outcome = NO_LEADER_OUTCOME;
  let attempts = 0;
  let termBefore: number | undefined;
  const ended = (last: AdminOutcome): AdminOperationRecord => {
    return { asked: to, outcome: last, attempts, startedNs, endedNs: sim.now() };
  };
  for (;;) {
    const status = cluster.nodeStatuses().find(({ id }) => id === cluster.leader);
    if (status !== undefined) {
      termBefore ??= status.term;
      const led = { term: status.term, termBefore };
      if (status.id === to) return { ...ended({ type: 'done' }), led };
      attempts++;
      const answer = await sendTransferRequest(sim, cluster, status.id, to);
      if (answer.type !== 'done') outcome = answer;
      else if (cluster.leader === to) continue;
    }
    if (sim.now() >= endNs) return ended(outcome);
    await sim.sleep(RETRY_DELAY_NS);
  }
}

/** Sends one transfer request, with a timeout since a machine without power never responds. */
function sendTransferRequest(
  sim: Simulation,
  cluster: AdministeredCluster,
  leader: NodeId,
  to: NodeId,
): Promise<AdminOutcome> {
  return new Promise((resolve) => {
    const end = (outcome: AdminOutcome): void => {
      sim.requestMicrotaskDrain();
      resolve(outcome);
    };
    sim.scheduleAfter(8 * cluster.profile.node.requestTimeoutNs, () => end(TIMEOUT_OUTCOME));
    cluster.node(leader).submitRequest({ type: 'transfer', to }, (reply) => {
      if (reply.type === 'ok') end({ type: 'done' });
      else end(reply.type === 'lost' ? TIMEOUT_OUTCOME : { type: reply.type, error: reply.error });
    });
  });
}

/** Returns whether damaged disks would be a minority of `voters`, as Raft requires. */
export function hasUndamagedDiskMajority(
  { damaged }: AdministeredCluster,
  voters: readonly NodeId[],
): boolean {
  const lost = voters.filter((voter) => damaged.has(voter)).length;
  return voters.length > 0 && 2 * lost < voters.length;
}
