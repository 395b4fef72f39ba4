import type { NodeId } from '../contracts/names.ts';
import type { NodeStatus } from '../contracts/target.ts';
import { formatTimeSinceStart } from '../lib/duration.ts';
import type { ClusterFinding, ConfirmedStatus } from '../results/cluster-log.ts';

/** Further findings of one check add nothing to a report. */
const FINDINGS_PER_CHECK_MAX = 5;

/** One completed probe of a node. */
export interface ProbeSample {
  readonly node: NodeId;
  readonly sentNs: number;
  readonly receivedNs: number;
  /** Undefined if the node did not respond. */
  readonly status: NodeStatus | undefined;
  /** The node's process id when the probe was sent and when it ended, if Gong started the node. */
  readonly pids: readonly [number | undefined, number | undefined];
}

interface ProcessStatus extends ConfirmedStatus {
  /** Identifies the process that responded, as far as it is known. */
  readonly process: string;
}

/**
 * Checks the status probes for two violations of Raft: two leaders in one term (§5.2), and a node
 * whose term falls below one in which it was leader (§5.1).
 *
 * A probe may read role and term at different moments, so a pair counts only if two consecutive
 * probes of one process agree. Terms only grow within a process, so the node then had the role in
 * that term. Only the term of a leader is certainly on disk; a lower term after any other is legal.
 */
export class ProtocolChecker {
  readonly #isBinding: boolean;
  readonly #report: (finding: ClusterFinding) => void;
  readonly #previous = new Map<NodeId, ProcessStatus>();
  /** The first confirmed leader of each term, and its name in the store's own terms. */
  readonly #leaders = new Map<number, { seen: ConfirmedStatus; member: string }>();
  /** The highest term in which each member was confirmed as leader. */
  readonly #ledTerms = new Map<string, ConfirmedStatus>();
  /** The number of active faults that may erase the state of each node. */
  readonly #suspended = new Map<NodeId, number>();
  readonly #mayReset = new Set<NodeId>();
  readonly #reported = new Map<string, ClusterFinding['check']>();
  #termMax = 0;
  /** A node that lost its state may vote again in the terms up to this one. */
  #uncheckedTermMax = -1;

  /** @param isBinding - whether the target declares Raft. If not, findings are warnings */
  constructor(isBinding: boolean, report: (finding: ClusterFinding) => void) {
    this.#isBinding = isBinding;
    this.#report = report;
  }

  /**
   * Ignores the nodes until disposal, and forgets their terms.
   *
   * @param mayResetLater - true for a membership change: a node may learn of its removal at any time
   */
  suspend(nodes: readonly NodeId[], mayResetLater: boolean = false): Disposable {
    if (mayResetLater) for (const node of nodes) this.#mayReset.add(node);
    const change = (by: number): void => {
      for (const node of nodes) {
        this.#suspended.set(node, (this.#suspended.get(node) ?? 0) + by);
        this.#previous.delete(node);
      }
      for (const [member, led] of this.#ledTerms) {
        if (nodes.some((node) => node === led.node)) this.#ledTerms.delete(member);
      }
      // An election for the next term may have begun unobserved.
      this.#uncheckedTermMax = this.#termMax + 1;
    };
    change(1);
    return { [Symbol.dispose]: () => change(-1) };
  }

  /** @param isVoterSince - whether a membership from after this time lists the node as a voter */
  observe(
    { node, sentNs, receivedNs, status, pids: [pid, pidAfter] }: ProbeSample,
    isVoterSince: (ns: number) => boolean = () => false,
  ): void {
    const { role, term, id: member = node } = status ?? {};
    this.#termMax = Math.max(this.#termMax, term ?? 0);
    const isSuspended = (this.#suspended.get(node) ?? 0) > 0;
    if (role === undefined || term === undefined || pid !== pidAfter || isSuspended) {
      this.#previous.delete(node);
      return;
    }
    const process = JSON.stringify([member, pid, status?.pid]);
    const before = this.#previous.get(node);
    // Concurrent probes may have read the same moments.
    if (before !== undefined && sentNs < before.untilNs) return;
    this.#previous.set(node, { node, role, term, process, fromNs: sentNs, untilNs: receivedNs });
    if (before?.process !== process || before.role !== role || before.term !== term) return;
    const seen = { node, role, term, fromNs: before.fromNs, untilNs: receivedNs };
    // A node that leads a later term as a voter has not been removed.
    const led = term > this.#uncheckedTermMax ? this.#leaders.get(term)?.seen : undefined;
    if (led?.node === node && isVoterSince(led.untilNs)) this.#mayReset.delete(node);
    if (!this.#mayReset.has(node)) this.#checkTerm(member, seen);
    if (role === 'leader') this.#checkLeader(member, seen);
  }

  #checkTerm(member: string, seen: ConfirmedStatus): void {
    const led = this.#ledTerms.get(member);
    if (led !== undefined && seen.term < led.term && seen.fromNs >= led.untilNs) {
      const sentence =
        `${led.node} was leader of term ${led.term} at ${formatTimeSinceStart(led.untilNs)}, but ` +
        `reported term ${seen.term} at ${formatTimeSinceStart(seen.untilNs)}; a Raft node must ` +
        'persist its term';
      this.#reportOnce('term-decreased', `${member} ${led.term}`, sentence, [led, seen]);
    }
    if (seen.role === 'leader' && seen.term >= (led?.term ?? 0)) this.#ledTerms.set(member, seen);
  }

  #checkLeader(member: string, seen: ConfirmedStatus): void {
    const isAnySuspended = this.#suspended.values().some((faults) => faults > 0);
    if (isAnySuspended || seen.term <= this.#uncheckedTermMax) return;
    const first = this.#leaders.get(seen.term) ?? { seen, member };
    this.#leaders.set(seen.term, first);
    if (first.member === member) return;
    const sentence =
      `${first.seen.node} was leader of term ${seen.term} at ` +
      `${formatTimeSinceStart(first.seen.untilNs)}, and ${seen.node} was leader of the same term ` +
      `at ${formatTimeSinceStart(seen.untilNs)}; Raft allows one leader per term`;
    this.#reportOnce('two-leaders', `term ${seen.term}`, sentence, [first.seen, seen]);
  }

  #reportOnce(
    check: ClusterFinding['check'],
    subject: string,
    sentence: string,
    statuses: readonly [ConfirmedStatus, ConfirmedStatus],
  ): void {
    const count = this.#reported
      .values()
      .filter((one) => one === check)
      .toArray().length;
    if (this.#reported.has(subject) || count >= FINDINGS_PER_CHECK_MAX) return;
    this.#reported.set(subject, check);
    const severity = this.#isBinding ? 'violation' : 'warning';
    this.#report({ check, severity, atNs: statuses[1].untilNs, sentence, statuses });
  }
}
