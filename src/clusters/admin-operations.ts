import type {
  AdminOutcome,
  AdminOperationRecord,
  Capability,
  Cluster,
  MembershipConfig,
  MembershipControl,
} from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import type { Target } from '../contracts/target.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import {
  extendCluster,
  type FaultControlDependencies,
  PROBE_INTERVAL_NS,
  PROBE_TIMEOUT_NS,
  probeStatus,
} from './extend-cluster.ts';
import { haveSameNodes, isMembershipStable, MemberAgreement } from './member-agreement.ts';

/** A membership change may have to wait for an election and for new nodes to catch up. */
const MEMBERSHIP_CHANGE_NS_MAX = 15 * SECOND;
const LEADER_TRANSFER_NS_MAX = 10 * SECOND;
const MEMBERSHIP_REQUEST_TIMEOUT_NS = 5 * SECOND;
const TRANSFER_REQUEST_TIMEOUT_NS = 2 * SECOND;
const RETRY_DELAY_NS = 100 * MILLISECOND;

const LEADER_ERRORS = {
  unavailable: 'no leader was available',
  unconfirmed: 'the request was acknowledged, but no leader showed its effect',
};
const MEMBER_ERRORS = {
  unavailable: 'no member reported a complete configuration',
  unconfirmed: 'the request was acknowledged, but the members did not all report its effect',
};

type AdminOperationsOptions = FaultControlDependencies<'admin' | 'hasLeader'>;

/** Returns the admin capabilities (membership, leadership) that the target supports. */
export function adminCapabilities({
  admin,
  hasLeader = false,
}: Pick<Target, 'admin' | 'hasLeader'>): readonly Capability[] {
  const knowsMembers = admin?.members !== undefined && admin.changeMembers !== undefined;
  return [
    ...(knowsMembers ? (['membership'] as const) : []),
    ...(hasLeader && admin?.transferLeadership !== undefined ? (['leadership'] as const) : []),
  ];
}

/** Adds membership changes and leadership transfers, as far as the target supports them. */
export function withAdminOperations(cluster: Cluster, options: AdminOperationsOptions): Cluster {
  const operations = new AdminOperations(cluster, options);
  const capabilities = adminCapabilities(options.target);
  return extendCluster(cluster, {
    ...(capabilities.includes('membership') && { membership: operations.controlMembership() }),
    ...(capabilities.includes('leadership') && {
      leadership: { transfer: (to) => operations.transferLeadership(to) },
    }),
  });
}

interface LeaderWithTerm {
  readonly node: NodeId;
  readonly term: number;
}

/** An admin request that is retried until its effect is observed. */
interface RetriedAdminRequest {
  readonly requested: AdminOperationRecord['asked'];
  readonly limitNs: number;
  /** Returns `done` in the requested state, and otherwise the node that can take the request now. */
  readonly inspect: () => Promise<'done' | { readonly node: NodeId } | undefined>;
  readonly send: (node: NodeId, timeoutNs: number) => Promise<AdminOutcome | undefined>;
}

class AdminOperations {
  readonly #cluster: Cluster;
  readonly #options: AdminOperationsOptions;

  constructor(cluster: Cluster, options: AdminOperationsOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  controlMembership(): MembershipControl {
    const { nodes, spares = [] } = this.#cluster;
    const first = nodes.filter((node) => !spares.includes(node));
    if (this.#options.target.hasLeader === true) {
      return {
        first,
        members: async (leader) => {
          const config = leader && (await this.#fetchMembership(leader));
          return config && leader && { ...config, node: leader };
        },
        changeVoters: (voters) => this.#changeThroughLeader(voters),
      };
    }
    const agreement = new MemberAgreement(nodes, first, (node) => this.#fetchMembership(node));
    return {
      first,
      members: async () => (await agreement.poll()).agreed,
      changeVoters: (voters) => this.#changeThroughAnyMember(voters, agreement),
      recordVoters: (voters) => agreement.recordVoters(voters),
    };
  }

  #changeThroughLeader(voters: readonly NodeId[]): Promise<AdminOperationRecord> {
    return this.#retryUntilApplied({
      requested: voters,
      limitNs: MEMBERSHIP_CHANGE_NS_MAX,
      inspect: async () => {
        const leader = await this.#findLeader();
        const known = leader && (await this.#fetchMembership(leader.node));
        // Do not send a request while a change is in progress: it may be this same change.
        if (known === undefined || !isMembershipStable(known)) return undefined;
        return haveSameNodes(known.voters, voters) ? 'done' : leader;
      },
      send: (node, timeoutNs) => this.#requestVoters(node, voters, timeoutNs),
    });
  }

  #changeThroughAnyMember(
    voters: readonly NodeId[],
    agreement: MemberAgreement,
  ): Promise<AdminOperationRecord> {
    let failures = 0;
    let accepted: NodeId | undefined;
    return this.#retryUntilApplied({
      requested: voters,
      limitNs: MEMBERSHIP_CHANGE_NS_MAX,
      inspect: async () => {
        const { agreed, coordinators } = await agreement.poll();
        if (agreed && isMembershipStable(agreed) && haveSameNodes(agreed.voters, voters))
          return 'done';
        // SAFETY: a request to each node in turn would hide that the store does not spread a change.
        const node =
          coordinators.find((one) => one === accepted) ??
          coordinators[failures % coordinators.length];
        return node && { node };
      },
      send: async (node, timeoutNs) => {
        const outcome = await this.#requestVoters(node, voters, timeoutNs);
        if (outcome?.type !== 'refused') agreement.recordRequest(voters);
        accepted = outcome?.type === 'done' ? node : undefined;
        if (accepted === undefined) failures++;
        return outcome;
      },
    });
  }

  async #requestVoters(
    node: NodeId,
    voters: readonly NodeId[],
    timeoutNs: number,
  ): Promise<AdminOutcome | undefined> {
    const limitNs = Math.min(timeoutNs, MEMBERSHIP_REQUEST_TIMEOUT_NS);
    return this.#options.target.admin?.changeMembers?.(this.#cluster.url(node), voters, limitNs);
  }

  async transferLeadership(to: NodeId): Promise<AdminOperationRecord> {
    const { admin } = this.#options.target;
    let led: AdminOperationRecord['led'];
    let termBefore: number | undefined;
    const request = await this.#retryUntilApplied({
      requested: to,
      limitNs: LEADER_TRANSFER_NS_MAX,
      inspect: async () => {
        const leader = await this.#findLeader();
        if (leader === undefined) return undefined;
        termBefore ??= leader.term;
        if (leader.node !== to) return leader;
        led = { term: leader.term, termBefore };
        return 'done';
      },
      send: async (node, timeoutNs) => {
        const limitNs = Math.min(timeoutNs, TRANSFER_REQUEST_TIMEOUT_NS);
        return admin?.transferLeadership?.(this.#cluster.url(node), to, limitNs);
      },
    });
    return led === undefined ? request : { ...request, led };
  }

  /** Sends the request until it takes effect. Admin requests are idempotent. */
  async #retryUntilApplied({
    requested,
    limitNs,
    inspect,
    send,
  }: RetriedAdminRequest): Promise<AdminOperationRecord> {
    const { clock, signal, target } = this.#options;
    const { unavailable, unconfirmed } = target.hasLeader === true ? LEADER_ERRORS : MEMBER_ERRORS;
    const startedNs = clock.now();
    const leftNs = (): number => startedNs + limitNs - clock.now();
    let outcome: AdminOutcome = { type: 'refused', error: unavailable };
    let attempts = 0;
    let notBeforeNs = startedNs;
    const ended = (last: AdminOutcome): AdminOperationRecord => {
      return { asked: requested, outcome: last, attempts, startedNs, endedNs: clock.now() };
    };
    for (;;) {
      const state = await inspect();
      if (state === 'done') return ended({ type: 'done' });
      if (state !== undefined && leftNs() > 0 && clock.now() >= notBeforeNs) {
        const response = await send(state.node, leftNs());
        if (response !== undefined) {
          attempts++;
          // A rejection must not replace the outcome of an attempt that may have taken effect.
          if (outcome.type === 'refused' || response.type !== 'refused') outcome = response;
          notBeforeNs = clock.now() + RETRY_DELAY_NS;
          // The node reported success, so verify the result immediately.
          if (response.type === 'done' && leftNs() > 0) continue;
        }
      }
      // An acknowledged request whose effect was not observed may still take effect later.
      if (leftNs() <= 0 || signal.aborted)
        return ended(outcome.type === 'done' ? { type: 'unknown', error: unconfirmed } : outcome);
      await clock.sleep(Math.min(PROBE_INTERVAL_NS, leftNs()), signal);
    }
  }

  async #fetchMembership(node: NodeId): Promise<MembershipConfig | undefined> {
    return this.#options.target.admin?.members?.(this.#cluster.url(node), PROBE_TIMEOUT_NS);
  }

  /** Returns the node that claims leadership in the highest term, if there is one. */
  async #findLeader(): Promise<LeaderWithTerm | undefined> {
    const { target } = this.#options;
    const leaders = await Promise.all(
      this.#cluster.nodes.map(async (node): Promise<readonly LeaderWithTerm[]> => {
        const { role, term } = (await probeStatus(target, this.#cluster.url(node))) ?? {};
        return role === 'leader' && term !== undefined ? [{ node, term }] : [];
      }),
    );
    return leaders.flat().toSorted((a, b) => b.term - a.term)[0];
  }
}
