import type { MembershipConfig, MembersReport } from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import { KeyedSerialQueue } from '../lib/serial-queue.ts';

/** The membership that each responding node reports. */
type Reports = ReadonlyMap<NodeId, MembershipConfig>;

export interface MemberPoll {
  /** The voters, with `isCommitted: false` while they disagree. Undefined if too few respond. */
  readonly agreed: MembersReport | undefined;
  /** The voters that can take a request, the best first. Empty while a change is in progress. */
  readonly coordinators: readonly NodeId[];
}

/**
 * Determines the members of a store without a leader, in which no single report can be trusted. A
 * partitioned or restarted node may not have heard of a change, a removed node may never hear of
 * it, and a spare may list the initial members or only itself.
 */
export class MemberAgreement {
  readonly #nodes: readonly NodeId[];
  readonly #fetch: (node: NodeId) => Promise<MembershipConfig | undefined>;
  /** Polls run in turn, so that older reports never undo a change that newer ones have shown. */
  readonly #polls = new KeyedSerialQueue();
  #voters: readonly NodeId[];
  /** The last request that may have taken effect. */
  #requested: readonly NodeId[] | undefined;

  constructor(
    nodes: readonly NodeId[],
    first: readonly NodeId[],
    fetch: (node: NodeId) => Promise<MembershipConfig | undefined>,
  ) {
    this.#nodes = nodes;
    this.#voters = first;
    this.#fetch = fetch;
  }

  recordRequest(voters: readonly NodeId[]): void {
    this.#requested = voters;
  }

  /** See `MembershipControl.recordVoters`. */
  recordVoters(voters: readonly NodeId[]): void {
    void this.#polls.run('poll', async () => {
      this.#voters = voters;
      this.#requested = undefined;
    });
  }

  poll(): Promise<MemberPoll> {
    return this.#polls.run('poll', async () => {
      const all = await Promise.all(this.#nodes.map((node) => this.#fetch(node)));
      const reports = new Map(this.#nodes.flatMap((node, i) => (all[i] ? [[node, all[i]]] : [])));
      const agreed = this.#adoptAgreedVoters(reports) ?? this.#describeDisagreement(reports);
      return { agreed, coordinators: this.#listCoordinators(reports) };
    });
  }

  #adoptAgreedVoters(reports: Reports): MembersReport | undefined {
    const voters = this.#listCandidates(reports).find((one) => this.#isAgreed(one, reports));
    const [node, config] = reports.entries().find(([one]) => voters?.includes(one)) ?? [];
    if (voters === undefined || node === undefined || config === undefined) return undefined;
    this.#voters = voters;
    return { ...config, node };
  }

  /** SAFETY: removed nodes may agree on an old configuration, so the current voters must name it. */
  #listCandidates(reports: Reports): readonly (readonly NodeId[])[] {
    const named = this.#voters.flatMap((node) => reports.get(node) ?? []).map((one) => one.voters);
    const count = (voters: readonly NodeId[]): number =>
      named.filter((one) => haveSameNodes(one, voters)).length;
    const ofMajority = named.filter((one) => 2 * count(one) > this.#voters.length);
    const requested = this.#requested;
    // A change may remove most voters, which then need not hear of it, or cease to respond.
    const isHeard = requested !== undefined && (count(requested) > 0 || named.length === 0);
    return isHeard ? [requested, ...ofMajority] : ofMajority;
  }

  /** Clients move to a new member, so it must know of the change. Of the others, a minority may be down. */
  #isAgreed(voters: readonly NodeId[], reports: Reports): boolean {
    const own = voters.flatMap((node) => reports.get(node) ?? []);
    return (
      2 * own.length > voters.length &&
      own.every((one) => isMembershipStable(one) && haveSameNodes(one.voters, voters)) &&
      voters.every((node) => this.#voters.includes(node) || reports.has(node))
    );
  }

  #describeDisagreement(reports: Reports): MembersReport | undefined {
    const node = this.#voters.find((one) => reports.has(one));
    if (node === undefined || this.#requested === undefined) return undefined;
    return { node, voters: this.#voters, outgoing: [], learners: [], isCommitted: false };
  }

  /** A node that has missed a change might apply the request to its outdated configuration. */
  #listCoordinators(reports: Reports): readonly NodeId[] {
    const own = [...reports].filter(([node]) => this.#voters.includes(node));
    if (!own.every(([, config]) => isMembershipStable(config))) return [];
    const known = [this.#voters, this.#requested ?? this.#voters];
    const current = own.filter(([, { voters }]) => known.some((one) => haveSameNodes(one, voters)));
    return (current.length > 0 ? current : own).map(([node]) => node);
  }
}

export function isMembershipStable({ outgoing, isCommitted = true }: MembershipConfig): boolean {
  return outgoing.length === 0 && isCommitted;
}

export function haveSameNodes(some: readonly NodeId[], others: readonly NodeId[]): boolean {
  return some.length === others.length && some.every((node) => others.includes(node));
}
