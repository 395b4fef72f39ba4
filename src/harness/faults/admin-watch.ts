import type { AdminOperationRecord } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { NewMemberProgress, MembershipEvidence } from '../../contracts/fault-record.ts';
import type { ClusterStatusPoller } from '../observer.ts';

/** The evidence of a fault that changes the cluster's membership or leader. */
export interface AdminChangeEvidence {
  readonly requests: readonly AdminOperationRecord[];
  readonly members?: MembershipEvidence;
}

/** Watches whether the cluster makes the membership or leader change that a fault requested. */
export class AdminChangeWatcher {
  readonly #observer: ClusterStatusPoller;
  readonly #requests: readonly AdminOperationRecord[];
  readonly #before: readonly NodeId[];
  /** The highest known commit index when the change completed; null if no node reported one. */
  #committed: number | null = null;

  /** @param requests - the requests of the injection; the heal may add more */
  constructor(
    observer: ClusterStatusPoller,
    requests: readonly AdminOperationRecord[],
    before: readonly NodeId[],
  ) {
    this.#observer = observer;
    this.#requests = requests;
    this.#before = before;
  }

  /** Records the commit index. Must be called when the injection's last request has completed. */
  async recordCommitIndex(): Promise<void> {
    await this.#observer.probeAllNodes();
    const { nodes } = this.#observer.view();
    const known = nodes.flatMap((node) => this.#observer.status(node)?.commitIndex ?? []);
    this.#committed = known.length === 0 ? null : Math.max(...known);
  }

  /** Returns the evidence so far. Must be called before the heal. */
  collectChangeEvidence(): AdminChangeEvidence {
    const requests = [...this.#requests];
    // A membership request names a list of voters, and a leadership request a single node.
    const changes = requests.flatMap(({ asked }) =>
      Array.isArray(asked) ? [asked.map(String)] : [],
    );
    const requested = changes.at(-1);
    if (requested === undefined) return { requests };
    const { members } = this.#observer;
    // Without a leader, an uncommitted configuration means that the members disagree.
    const isDisputed = this.#observer.view().hasLeader === false && members?.isCommitted === false;
    const isStable = members !== undefined && members.outgoing.length === 0 && !isDisputed;
    const steps: (readonly string[])[] = [this.#before, ...changes];
    const joined = requested.filter((node) => steps.some((step) => !step.includes(node)));
    return {
      requests,
      members: {
        before: this.#before,
        asked: requested,
        after: isStable ? members.voters : null,
        joined: joined.map((node) => this.#describeJoinedNode(node)),
        committed: this.#committed,
      },
    };
  }

  #describeJoinedNode(name: string): NewMemberProgress {
    const node = this.#observer.view().nodes.find((one) => one === name);
    const status = node === undefined ? undefined : this.#observer.status(node);
    return { node: name, lastApplied: status?.lastApplied ?? null };
  }
}
