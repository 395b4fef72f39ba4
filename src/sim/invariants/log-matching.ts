import type { RestoredState } from '../../raft/core/core.ts';
import type { Entry } from '../../raft/core/types.ts';
import type { AllAppendedEntriesIndex } from './entry-tree.ts';
import { formatPosition } from './log-view.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';

/**
 * Checks that two logs with an entry of the same index and term are equal up to that entry (Raft
 * §5.3, Figure 3). By induction, it suffices to compare the content and predecessor of each
 * appended entry.
 *
 * @param view - its log is updated with the entries
 */
export function checkLogMatching(
  report: ViolationCallback,
  tree: AllAppendedEntriesIndex,
  view: NodeStateMirror,
  entries: readonly Entry[],
): void {
  const { node, log } = view;
  for (const entry of entries) {
    const previousTerm = log.termAt(entry.index - 1);
    if (previousTerm === undefined) {
      const explanation = `${node} appended ${formatPosition(entry)}, but its log ends at index ${log.lastIndex}`;
      report('log-matching', [node], explanation);
      return;
    }
    recordOrCompareEntry(report, tree, view, entry, previousTerm);
    log.truncateAndAppendEntry(entry);
  }
}

/** Checks log matching for a log that a node recovered from disk. */
export function checkRestoredLogMatching(
  report: ViolationCallback,
  tree: AllAppendedEntriesIndex,
  view: NodeStateMirror,
  { base, entries }: RestoredState,
): void {
  let previousTerm: number = base.term;
  for (const entry of entries) {
    recordOrCompareEntry(report, tree, view, entry, previousTerm);
    previousTerm = entry.term;
  }
}

/** Records an entry, or compares it with the one recorded at its position. */
function recordOrCompareEntry(
  report: ViolationCallback,
  tree: AllAppendedEntriesIndex,
  { node }: NodeStateMirror,
  entry: Entry,
  previousTerm: number,
): void {
  const known = tree.recordEntry(node, entry, previousTerm);
  if (known === undefined) return;
  const nodes = node === known.node ? [node] : [known.node, node];
  if (previousTerm !== known.previousTerm) {
    const explanation =
      `${formatPosition(entry)} follows an entry of term ${previousTerm} at ${node}, but one of term ` +
      `${known.previousTerm} at ${known.node}`;
    report('log-matching', nodes, explanation);
  } else if (!isSameEntry(entry, known.entry)) {
    const explanation = `${formatPosition(entry)} has different content at ${node} and at ${known.node}`;
    report('log-matching', nodes, explanation);
  }
}

function isSameEntry(a: Entry, b: Entry): boolean {
  if (a === b) return true;
  if (a.kind !== b.kind || a.data.length !== b.data.length) return false;
  if (a.client?.id !== b.client?.id || a.client?.sequence !== b.client?.sequence) return false;
  for (let i = 0; i < a.data.length; i++) if (a.data[i] !== b.data[i]) return false;
  return true;
}
