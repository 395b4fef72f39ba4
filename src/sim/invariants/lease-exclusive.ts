import type { NodeId, Ready } from '../../raft/core/types.ts';
import type { NodeView } from './node-view.ts';
import type { ReportViolation } from './report.ts';

/**
 * Checks that no other leader is elected while a lease is held (thesis §6.4.1). The check runs
 * whenever a lease serves a read, whether or not that read happens to miss a write.
 */
export function makeLeaseExclusive(report: ReportViolation): {
  elected(view: Pick<NodeView, 'node' | 'term'>): void;
  /** Called with the output of a step and the view after it. */
  stepped(view: Pick<NodeView, 'node' | 'term' | 'role'>, ready: Ready): void;
} {
  let electedTerm = 0;
  let elected: NodeId | undefined;
  return {
    elected({ node, term }) {
      if (term <= electedTerm) return;
      electedTerm = term;
      elected = node;
    },
    stepped({ node, term, role }, { reads, messages }) {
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
