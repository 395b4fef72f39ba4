import type { Clock } from '../../contracts/clock.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { FaultTrigger } from '../../contracts/nemesis.ts';
import { assertNever } from '../../lib/assert.ts';
import type { ClusterStatusPoller } from '../observer.ts';

export const FAULT_TRIGGERS = [
  'candidacy',
  'election',
  'catch-up',
  'membership-change',
  'write',
] as const;

/** Lets faults wait for the events that trigger them. */
export class FaultTriggers {
  readonly #clock: Clock;
  readonly #observer: ClusterStatusPoller;
  /** Aborts at the next acknowledged write. Undefined while no fault waits for one. */
  #nextWrite: AbortController | undefined;

  constructor(clock: Clock, observer: ClusterStatusPoller) {
    this.#clock = clock;
    this.#observer = observer;
  }

  recordAcknowledgedWrite(): void {
    this.#nextWrite?.abort();
    this.#nextWrite = undefined;
  }

  /**
   * Resolves at the next event, after `withinNs`, or when `signal` aborts.
   *
   * @returns for `candidacy`, the candidate
   */
  async waitFor(
    trigger: FaultTrigger,
    withinNs: number,
    signal: AbortSignal,
  ): Promise<NodeId | undefined> {
    if (trigger === 'write') {
      // Polling would be too slow: a store may sync or replicate the write within milliseconds.
      this.#nextWrite ??= new AbortController();
      const ended = AbortSignal.any([signal, this.#nextWrite.signal]);
      await this.#clock.sleep(Math.max(0, withinNs), ended);
      return undefined;
    }
    using _probing = this.#observer.probeFaster();
    await this.#observer.waitUntil(watchProbes(trigger, this.#observer), withinNs, signal);
    return trigger === 'candidacy' ? findCandidate(this.#observer) : undefined;
  }
}

/** Many stores report a candidate as a follower. Its term then exceeds all others, and it has no leader. */
function findCandidate(observer: ClusterStatusPoller): NodeId | undefined {
  const isAhead = (node: NodeId): boolean => {
    const { role, leader, term = 0 } = observer.status(node) ?? {};
    const others = observer.voters.filter((other) => other !== node);
    const terms = others.flatMap((other) => observer.status(other)?.term ?? []);
    return role === 'follower' && !leader && terms.length > 0 && term > Math.max(...terms);
  };
  const reported = observer.voters.find((node) => observer.status(node)?.role === 'candidate');
  return reported ?? observer.voters.find(isAhead);
}

/** Returns a condition that holds once the probes show the event, from now on. */
function watchProbes(
  trigger: Exclude<FaultTrigger, 'write'>,
  observer: ClusterStatusPoller,
): () => boolean {
  switch (trigger) {
    case 'candidacy':
      return () => findCandidate(observer) !== undefined;
    case 'election': {
      const leadership = (): string | undefined => {
        const leader = observer.apparentLeader();
        return leader && `${leader} ${observer.status(leader)?.term}`;
      };
      const before = leadership();
      return () => ![undefined, before].includes(leadership());
    }
    case 'catch-up': {
      // A node that reports no indexes is catching up when it responds again.
      const silent = observer.voters.filter((node) => observer.status(node) === undefined);
      const responds = (node: (typeof silent)[number]): boolean =>
        observer.status(node) !== undefined;
      return () => [...silent, ...observer.laggingVoters()].some(responds);
    }
    case 'membership-change': {
      const before = observer.voters.join();
      return () => {
        const { outgoing = [], learners = [], isCommitted = true } = observer.members ?? {};
        const isChanging = outgoing.length + learners.length > 0 || !isCommitted;
        return isChanging || observer.voters.join() !== before;
      };
    }
    default:
      return assertNever(trigger);
  }
}
