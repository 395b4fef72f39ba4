import type {
  AdminOutcome,
  AdminOperationRecord,
  Capability,
  Cluster,
  MembershipConfig,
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

/** A membership change may have to wait for an election and for new nodes to catch up. */
const MEMBERSHIP_CHANGE_NS_MAX = 15 * SECOND;
const LEADER_TRANSFER_NS_MAX = 10 * SECOND;
const MEMBERSHIP_REQUEST_TIMEOUT_NS = 5 * SECOND;
const TRANSFER_REQUEST_TIMEOUT_NS = 2 * SECOND;
const RETRY_DELAY_NS = 100 * MILLISECOND;

type AdminOperationsOptions = FaultControlDependencies<'admin'>;

/** Returns the admin capabilities (membership, leadership) that the target supports. */
export function adminCapabilities({ admin }: Pick<Target, 'admin'>): readonly Capability[] {
  const knowsMembers = admin?.members !== undefined && admin.changeMembers !== undefined;
  return [
    ...(knowsMembers ? (['membership'] as const) : []),
    ...(admin?.transferLeadership === undefined ? [] : (['leadership'] as const)),
  ];
}

/** Adds membership changes and leadership transfers, as far as the target supports them. */
export function withAdminOperations(cluster: Cluster, options: AdminOperationsOptions): Cluster {
  const operations = new AdminOperations(cluster, options);
  const capabilities = adminCapabilities(options.target);
  const { nodes, spares = [] } = cluster;
  return extendCluster(cluster, {
    ...(capabilities.includes('membership') && {
      membership: {
        first: nodes.filter((node) => !spares.includes(node)),
        members: (node) => operations.fetchMembership(node),
        changeVoters: (voters) => operations.changeMembership(voters),
      },
    }),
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
  /** Returns true once the cluster is in the requested state. */
  readonly isDone: (leader: LeaderWithTerm) => Promise<boolean>;
  /** Sends the request. Returns undefined if it cannot be sent yet. */
  readonly send: (leader: LeaderWithTerm, timeoutNs: number) => Promise<AdminOutcome | undefined>;
}

class AdminOperations {
  readonly #cluster: Cluster;
  readonly #options: AdminOperationsOptions;

  constructor(cluster: Cluster, options: AdminOperationsOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  changeMembership(voters: readonly NodeId[]): Promise<AdminOperationRecord> {
    const { admin } = this.#options.target;
    let known: MembershipConfig | undefined;
    return this.#retryUntilApplied({
      requested: voters,
      limitNs: MEMBERSHIP_CHANGE_NS_MAX,
      isDone: async ({ node }) => {
        known = await this.fetchMembership(node);
        return (
          known !== undefined && isMembershipStable(known) && haveSameNodes(known.voters, voters)
        );
      },
      send: async ({ node }, timeoutNs) => {
        // Do not send a request while a change is in progress: it may be this same change.
        if (known === undefined || !isMembershipStable(known)) return undefined;
        const limitNs = Math.min(timeoutNs, MEMBERSHIP_REQUEST_TIMEOUT_NS);
        return admin?.changeMembers?.(this.#cluster.url(node), voters, limitNs);
      },
    });
  }

  async transferLeadership(to: NodeId): Promise<AdminOperationRecord> {
    const { admin } = this.#options.target;
    let led: AdminOperationRecord['led'];
    let termBefore: number | undefined;
    const request = await this.#retryUntilApplied({
      requested: to,
      limitNs: LEADER_TRANSFER_NS_MAX,
      isDone: async ({ node, term }) => {
        termBefore ??= term;
        led = node === to ? { term, termBefore } : undefined;
        return led !== undefined;
      },
      send: async ({ node }, timeoutNs) => {
        const limitNs = Math.min(timeoutNs, TRANSFER_REQUEST_TIMEOUT_NS);
        return admin?.transferLeadership?.(this.#cluster.url(node), to, limitNs);
      },
    });
    return led === undefined ? request : { ...request, led };
  }

  /** Sends the request to the leader until it takes effect. Admin requests are idempotent. */
  async #retryUntilApplied({
    requested,
    limitNs,
    isDone,
    send,
  }: RetriedAdminRequest): Promise<AdminOperationRecord> {
    const { clock, signal } = this.#options;
    const startedNs = clock.now();
    const leftNs = (): number => startedNs + limitNs - clock.now();
    let outcome: AdminOutcome = { type: 'refused', error: 'no leader was available' };
    let attempts = 0;
    let notBeforeNs = startedNs;
    const ended = (last: AdminOutcome): AdminOperationRecord => {
      return { asked: requested, outcome: last, attempts, startedNs, endedNs: clock.now() };
    };
    for (;;) {
      const leader = await this.#findLeader();
      if (leader !== undefined) {
        if (await isDone(leader)) return ended({ type: 'done' });
        if (leftNs() > 0 && clock.now() >= notBeforeNs) {
          const response = await send(leader, leftNs());
          if (response !== undefined) {
            attempts++;
            // A rejection must not replace the outcome of an attempt that may have taken effect.
            if (outcome.type === 'refused' || response.type !== 'refused') outcome = response;
            notBeforeNs = clock.now() + RETRY_DELAY_NS;
            // The leader reported success, so verify the result immediately.
            if (response.type === 'done' && leftNs() > 0) continue;
          }
        }
      }
      if (leftNs() <= 0 || signal.aborted) return ended(treatUnconfirmedAsUnknown(outcome));
      await clock.sleep(Math.min(PROBE_INTERVAL_NS, leftNs()), signal);
    }
  }

  async fetchMembership(node: NodeId): Promise<MembershipConfig | undefined> {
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

/** An acknowledged request whose effect was not observed may still take effect later. */
function treatUnconfirmedAsUnknown(outcome: AdminOutcome): AdminOutcome {
  return outcome.type === 'done'
    ? { type: 'unknown', error: 'the request was acknowledged, but no leader showed its effect' }
    : outcome;
}

function isMembershipStable({ outgoing, isCommitted = true }: MembershipConfig): boolean {
  return outgoing.length === 0 && isCommitted;
}

function haveSameNodes(some: readonly NodeId[], others: readonly NodeId[]): boolean {
  return some.length === others.length && some.every((node) => others.includes(node));
}
