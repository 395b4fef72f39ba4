import type { AdminOutcome } from '../../contracts/cluster.ts';
import { nodeId } from '../../contracts/names.ts';
import type { TargetAdmin } from '../../contracts/target.ts';
import { assertNever } from '../../lib/assert.ts';
import type { EtcdCredentials } from './access.ts';
import { type EtcdApiClient, JsonGatewayClient, type GatewayResult, asObjects } from './gateway.ts';
import { connectAlone } from './grpc.ts';
import type { LaunchedNodeUrls, MemberIdNameMap } from './members.ts';
import { type JoinInvitation, JOIN_INVITATION_PATH } from './standby.ts';

/** Implements membership changes and leadership transfers for etcd. */
export function makeEtcdAdmin(
  names: MemberIdNameMap,
  nodes: LaunchedNodeUrls,
  getAccess: () => EtcdCredentials,
): Required<TargetAdmin> {
  return {
    async members(url, timeoutNs) {
      await using gateway = connectAlone(url, getAccess());
      const members = await listMembers(gateway, nodes, timeoutNs);
      if (members === undefined) return undefined;
      const voters = members.filter(({ hasStarted }) => hasStarted).map(({ name }) => nodeId(name));
      return { voters: voters.toSorted(), outgoing: [], learners: [] };
    },

    // etcd changes one member at a time, so each call makes one step and the caller repeats it.
    async changeMembers(url, voters, timeoutNs) {
      await using gateway = new JsonGatewayClient(url);
      const members = await listMembers(gateway, nodes, timeoutNs);
      if (members === undefined)
        return { type: 'refused', error: 'the node did not return the member list' };
      const step = nextMembershipStep(members, voters);
      switch (step.type) {
        case 'add': {
          const peerURLs = [nodes.peerUrls.get(step.name)];
          const added = await gateway.send('/v3/cluster/member/add', { peerURLs }, timeoutNs);
          return toUnfinishedChangeOutcome(added, `${step.name} was added but has not started`);
        }
        case 'invite':
          return await inviteStandbyNode(step.member, members, { nodes, timeoutNs });
        case 'remove': {
          const { id: ID, name } = step.member;
          const removed = await gateway.send('/v3/cluster/member/remove', { ID }, timeoutNs);
          return toUnfinishedChangeOutcome(removed, `${name} was removed`);
        }
        case 'none':
          return { type: 'done' };
        default:
          return assertNever(step);
      }
    },

    async transferLeadership(url, to, timeoutNs) {
      await using gateway = connectAlone(url, getAccess());
      // Refresh the ids, because a member that was removed and added again has a new one.
      await names.loadMemberList(gateway, timeoutNs);
      const targetID = names.idOf(to);
      if (targetID === undefined) {
        return { type: 'refused', error: `no member is named ${to}` };
      }
      const path = '/v3/maintenance/transfer-leadership';
      const result = await gateway.send(path, { targetID }, timeoutNs);
      return result.type === 'answer' ? { type: 'done' } : result;
    },
  };
}

interface Member {
  readonly id: string;
  readonly name: string;
  readonly peerUrl: string;
  /** True once the member has published its name. Until then it counts but cannot vote. */
  readonly hasStarted: boolean;
}

async function listMembers(
  gateway: EtcdApiClient,
  nodes: LaunchedNodeUrls,
  timeoutNs: number,
): Promise<readonly Member[] | undefined> {
  const result = await gateway.send('/v3/cluster/member/list', {}, timeoutNs);
  if (result.type !== 'answer') return undefined;
  return asObjects(result.response['members']).map(({ ID, name, peerURLs }) => {
    const [peerUrl = '']: readonly unknown[] = Array.isArray(peerURLs) ? peerURLs : [];
    const hasStarted = typeof name === 'string' && name !== '';
    const [launched = ''] = nodes.peerUrls.entries().find(([, url]) => url === peerUrl) ?? [];
    const known = hasStarted ? name : launched;
    return { id: String(ID), name: known, peerUrl: String(peerUrl), hasStarted };
  });
}

type MembershipChangeAction =
  | { readonly type: 'add'; readonly name: string }
  | { readonly type: 'invite' | 'remove'; readonly member: Member }
  | { readonly type: 'none' };

/** Handles unstarted members first, as they count for quorum. Adds members before removing any. */
function nextMembershipStep(
  members: readonly Member[],
  voters: readonly string[],
): MembershipChangeAction {
  const waiting = members.find(({ hasStarted }) => !hasStarted);
  if (waiting !== undefined) {
    return { type: voters.includes(waiting.name) ? 'invite' : 'remove', member: waiting };
  }
  const missing = voters.find((voter) => !members.some(({ name }) => name === voter));
  if (missing !== undefined) return { type: 'add', name: missing };
  const surplus = members.find(({ name }) => !voters.includes(name));
  return surplus === undefined ? { type: 'none' } : { type: 'remove', member: surplus };
}

async function inviteStandbyNode(
  { id, name }: Member,
  members: readonly Member[],
  { nodes, timeoutNs }: { readonly nodes: LaunchedNodeUrls; readonly timeoutNs: number },
): Promise<AdminOutcome> {
  const url = nodes.standbyUrls.get(name);
  if (url === undefined)
    return { type: 'unknown', error: `${name} was added as a member, but is not waiting to join` };
  const invitation: JoinInvitation = {
    id,
    members: members.map((member) => `${member.name}=${member.peerUrl}`).join(','),
  };
  await using gateway = new JsonGatewayClient(url);
  const result = await gateway.send(JOIN_INVITATION_PATH, invitation, timeoutNs);
  const why = result.type === 'answer' ? '' : `: ${result.error}`;
  return { type: 'unknown', error: `${name} was added but has not started${why}` };
}

/** Reports a successful step as `unknown`, because further steps may be needed. */
function toUnfinishedChangeOutcome(result: GatewayResult, progress: string): AdminOutcome {
  return result.type === 'answer' ? { type: 'unknown', error: progress } : result;
}
