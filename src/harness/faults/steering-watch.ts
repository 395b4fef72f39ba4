import type { Json } from '../../../checker/index.ts';
import type { AdminRequest, Steered } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { JoinedNode, MembersEvidence } from '../../contracts/fault-record.ts';
import type { ClusterObservations } from '../observer.ts';

/** The evidence of a fault that changes the cluster's membership or leader. */
export interface SteeringEvidence {
  readonly requests: readonly AdminRequest[];
  readonly members?: MembersEvidence;
}

/** Returns the admin requests that a fault has sent, or undefined if it sends none. */
export function requestsOf(injected: AsyncDisposable): readonly AdminRequest[] | undefined {
  return 'requests' in injected ? (injected as Steered).requests : undefined;
}

/** Watches whether the cluster makes the membership or leader change that a fault requested. */
export class SteeringWatch {
  readonly #observer: ClusterObservations;
  readonly #requests: readonly AdminRequest[];
  readonly #before: readonly NodeId[];
  /** The highest known commit index when the change completed; null if no node reported one. */
  #committed: number | null = null;

  /** @param requests - the requests of the injection; the heal may add more */
  constructor(
    observer: ClusterObservations,
    requests: readonly AdminRequest[],
    before: readonly NodeId[],
  ) {
    this.#observer = observer;
    this.#requests = requests;
    this.#before = before;
  }

  /** Records the commit index. Must be called when the injection's last request has completed. */
  async isInForce(): Promise<void> {
    await this.#observer.refresh();
    const { nodes } = this.#observer.view();
    const known = nodes.flatMap((node) => this.#observer.status(node)?.commitIndex ?? []);
    this.#committed = known.length === 0 ? null : Math.max(...known);
  }

  /** Returns the evidence so far. Must be called before the heal. */
  evidence(): SteeringEvidence {
    const requests = [...this.#requests];
    const changes = requests.flatMap((request) => votersIn(request.asked) ?? []);
    const requested = changes.at(-1);
    if (requested === undefined) return { requests };
    const { members } = this.#observer;
    const steps = [this.#before, ...changes];
    const joined = requested.filter((node) => steps.some((step) => !step.includes(node)));
    return {
      requests,
      members: {
        before: this.#before,
        asked: requested,
        after: members === undefined || members.outgoing.length > 0 ? null : members.voters,
        joined: joined.map((node) => this.#joined(node)),
        committed: this.#committed,
      },
    };
  }

  #joined(name: string): JoinedNode {
    const node = this.#observer.view().nodes.find((one) => one === name);
    const status = node === undefined ? undefined : this.#observer.status(node);
    return { node: name, lastApplied: status?.lastApplied ?? null };
  }
}

/** Returns the requested voters in a one-element list, or undefined for any other request. */
function votersIn(payload: Json): readonly [readonly string[]] | undefined {
  return Array.isArray(payload) ? [payload.map(String)] : undefined;
}
