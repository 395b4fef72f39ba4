import type { NodeId } from '../../raft/core/types.ts';
import type { NodeView } from './node-view.ts';
import type { ReportViolation } from './report.ts';

/**
 * Checks that at most one leader is elected per term (Raft §5.2, Figure 3). A later incarnation of
 * the same node counts as a different leader, because it has forgotten its leadership and its
 * messages.
 */
export function makeElectionSafety(report: ReportViolation): {
  elected(view: NodeView): void;
  /** Forgets the terms after `above` that a sole voter led but never made durable. */
  forget(node: NodeId, above: number): void;
} {
  const leaders = new Map<number, Pick<NodeView, 'node' | 'incarnation'>>();
  return {
    elected({ node, incarnation, term }) {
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
    forget(node, above) {
      for (const [term, leader] of leaders) {
        if (term > above && leader.node === node) leaders.delete(term);
      }
    },
  };
}
