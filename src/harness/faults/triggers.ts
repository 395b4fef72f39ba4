import type { Clock } from '../../contracts/clock.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { FaultTrigger } from '../../contracts/nemesis.ts';
import { assertNever } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { ClusterStatusPoller } from '../observer.ts';

export const FAULT_TRIGGERS = [
  'candidacy',
  'vote',
  'election',
  'catch-up',
  'membership-change',
  'write',
] as const;

/** A vote is in flight for only half a round trip. */
const VOTE_POLL_NS = 2 * MILLISECOND;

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
   * @returns for `candidacy` and `vote`, the candidate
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
    if (trigger === 'vote') return await this.#waitForVote(withinNs, signal);
    await this.#observer.waitUntil(watchProbes(trigger, this.#observer), withinNs, signal);
    return trigger === 'candidacy' ? findCandidate(this.#observer) : undefined;
  }

  async #waitForVote(withinNs: number, signal: AbortSignal): Promise<NodeId | undefined> {
    const observer = this.#observer;
    let candidate: NodeId | undefined;
    const hasVote = (): boolean => {
      const reported = observer.voters.find(
        (node) => observer.status(node)?.role === 'candidate' && hasVoter(observer, node),
      );
      // A candidate that only its term reveals must be remembered, because its voter takes that term.
      candidate = reported ?? findCandidate(observer) ?? candidate;
      return candidate !== undefined && hasVoter(observer, candidate);
    };
    // The probes may miss the votes. A longer wait would then only delay the fault.
    const isDecided = watchProbes('election', observer);
    await observer.waitUntil(() => hasVote() || isDecided(), withinNs, signal, VOTE_POLL_NS);
    return hasVote() ? candidate : undefined;
  }
}

/** Whether a follower has entered the term of an undecided election. Without terms, a candidacy suffices. */
function hasVoter(observer: ClusterStatusPoller, candidate: NodeId): boolean {
  const own = observer.status(candidate);
  if (own === undefined || own.role === 'leader' || own.leader) return false;
  const isVoter = (node: NodeId): boolean => {
    const { role, leader, term } = observer.status(node) ?? {};
    return node !== candidate && role === 'follower' && !leader && term === own.term;
  };
  return own.term === undefined ? own.role === 'candidate' : observer.voters.some(isVoter);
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
  trigger: Exclude<FaultTrigger, 'write' | 'vote'>,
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
