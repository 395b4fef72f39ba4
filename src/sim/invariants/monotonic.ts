import type { Ready } from '../../raft/core/types.ts';
import type { NodeView } from './node-view.ts';
import type { ReportViolation } from './report.ts';

/** Checks that the commit index never decreases within an incarnation (Raft, Figure 2). */
export function checkCommitMonotonic(report: ReportViolation, view: NodeView, ready: Ready): void {
  if (ready.commitIndex >= view.commitIndex) return;
  const explanation =
    `${view.node} lowered its commit index from ${view.commitIndex} to ${ready.commitIndex} ` +
    `in term ${ready.term}`;
  report('commit-never-back', [view.node], explanation);
}

/** Checks that the term never decreases, starting from the recovered term (Raft §5.1, Figure 2). */
export function checkTermMonotonic(report: ReportViolation, view: NodeView, ready: Ready): void {
  if (ready.term >= view.term) return;
  const explanation = `${view.node} went back from term ${view.term} to term ${ready.term}`;
  report('disk-term-never-back', [view.node], explanation);
}
