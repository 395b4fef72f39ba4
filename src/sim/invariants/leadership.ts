import type { NodeId, Ready } from '../../raft/core/types.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';

/**
 * Checks that at most one leader is elected per term (Raft §5.2, Figure 3). A later incarnation of
 * the same node counts as a different leader, because it has forgotten its leadership and its
 * messages.
 */
export function makeElectionSafetyCheck(report: ViolationCallback): {
  onLeaderElected(view: NodeStateMirror): void;
  /** Forgets the terms after `above` that a sole voter led but never made durable. */
  forgetUnsyncedTerms(node: NodeId, above: number): void;
} {
  const leaders = new Map<number, Pick<NodeStateMirror, 'node' | 'incarnation'>>();
  return {
    onLeaderElected({ node, incarnation, term }) {
      const other = leaders.get(term);
      if (other === undefined) leaders.set(term, { node, incarnation });
      else if (other.node !== node) {
        const explanation = `${node} leads in term ${term}, in which ${other.node} was elected before`;
        report('election-safety', [other.node, node], explanation);
      } else if (other.incarnation !== incarnation) {
        const explanation =
          `incarnation ${incarnation} of ${node} leads in term ${term}, which its incarnation ` +
          `${other.incarnation} already led`;
        report('election-safety', [node], explanation);
      }
    },
    forgetUnsyncedTerms(node, above) {
      for (const [term, leader] of leaders) {
        if (term > above && leader.node === node) leaders.delete(term);
      }
    },
  };
}

/**
 * Checks that a leader never overwrites or deletes its own entries (Raft §5.3, Figure 3).
 *
 * @param view - the state before the step
 */
export function checkLeaderAppendOnly(
  report: ViolationCallback,
  view: NodeStateMirror,
  ready: Ready,
): void {
  if (view.role !== 'leader' || ready.role !== 'leader' || ready.term !== view.term) return;
  const { node, term } = view;
  const { lastIndex } = view.log;
  const first = ready.entries[0];
  if (first !== undefined && first.index <= lastIndex) {
    const explanation =
      `${node}, leader of term ${term} with a log up to index ${lastIndex}, replaced its ` +
      `entries from index ${first.index}`;
    report('leader-append-only', [node], explanation);
  } else if (ready.lastIndex < lastIndex) {
    const explanation =
      `${node}, leader of term ${term}, shortened its log ` +
      `from index ${lastIndex} to ${ready.lastIndex}`;
    report('leader-append-only', [node], explanation);
  }
}

/**
 * Checks that no other leader is elected while a lease is held (thesis §6.4.1). The check runs
 * whenever a lease serves a read, whether or not that read happens to miss a write.
 */
export function makeExclusiveLeaseCheck(report: ViolationCallback): {
  onLeaderElected(view: Pick<NodeStateMirror, 'node' | 'term'>): void;
  /** Called with the output of a step and the view after it. */
  onRaftStep(view: Pick<NodeStateMirror, 'node' | 'term' | 'role'>, ready: Ready): void;
} {
  let electedTerm = 0;
  let elected: NodeId | undefined;
  return {
    onLeaderElected({ node, term }) {
      if (term <= electedTerm) return;
      electedTerm = term;
      elected = node;
    },
    onRaftStep({ node, term, role }, { reads, messages }) {
      if (role !== 'leader' || term >= electedTerm) return;
      const isServing =
        reads.some(({ leaseEndNs }) => leaseEndNs !== undefined) ||
        messages.some(({ message }) => message.type === 'read-index-response' && message.lease);
      if (!isServing) return;
      const explanation =
        `${node} served a read by its lease as leader of term ${term}, ` +
        `though ${elected} was elected in term ${electedTerm}`;
      report('lease-exclusive', elected === undefined ? [node] : [node, elected], explanation);
    },
  };
}
