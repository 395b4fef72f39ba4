import type { Ready } from '../../raft/core/types.ts';
import type { NodeView } from './node-view.ts';
import type { ReportViolation } from './report.ts';

/**
 * Checks that a leader never overwrites or deletes its own entries (Raft §5.3, Figure 3).
 *
 * @param view - the state before the step
 */
export function checkLeaderAppendOnly(report: ReportViolation, view: NodeView, ready: Ready): void {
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
