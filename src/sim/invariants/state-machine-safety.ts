import type { Entry, LogPosition, NodeId } from '../../raft/core/types.ts';
import { formatPosition } from './log-view.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';

/** The committed entries by index, as seen at the node that committed each one first. */
export class CommittedEntries {
  readonly #entries: (Entry | undefined)[] = [undefined];
  readonly #nodes: (NodeId | undefined)[] = [undefined];

  get lastIndex(): number {
    return this.#entries.length - 1;
  }

  entryAt(index: number): Entry | undefined {
    return this.#entries[index];
  }

  /** Returns the node that first committed the entry. */
  firstCommitterOf(index: number): NodeId | undefined {
    return this.#nodes[index];
  }

  /** Records a commit. Returns the entry previously committed at this index, if any. */
  recordCommit(node: NodeId, entry: Entry): LogPosition | undefined {
    const before = this.#entries[entry.index];
    if (before !== undefined) return before;
    // This leaves a gap after a snapshot that was not taken in this run.
    this.#entries[entry.index] = entry;
    this.#nodes[entry.index] = node;
    return undefined;
  }
}

/**
 * Checks that all nodes commit the same entry at each index (Raft §5.4.3, Figure 3), and that only
 * a leader is the first to commit an entry (§5.3).
 *
 * @param from - the node's previous commit index
 */
export function checkCommittedEntries(
  report: ViolationCallback,
  committed: CommittedEntries,
  { node, role, term, log, commitIndex }: NodeStateMirror,
  from: number,
): void {
  for (let index = from + 1; index <= commitIndex; index++) {
    const entry = log.entryAt(index);
    if (entry === undefined) {
      const explanation =
        `${node} committed up to index ${commitIndex} in term ${term}, ` +
        `but its log ends at index ${log.lastIndex}`;
      report('state-machine-safety', [node], explanation);
      return;
    }
    const before = committed.recordCommit(node, entry);
    if (before === undefined && role !== 'leader') {
      const explanation = `${node} committed ${formatPosition(entry)} in term ${term}, which no leader has committed`;
      report('committed-by-leader', [node], explanation);
      return;
    }
    if (before === undefined || before.term === entry.term) continue;
    const other = committed.firstCommitterOf(index) ?? node;
    const explanation =
      `${node} committed ${formatPosition(entry)} in term ${term}, ` +
      `where ${other} had committed ${formatPosition(before)}`;
    report('state-machine-safety', other === node ? [node] : [other, node], explanation);
    return;
  }
}

/**
 * Checks that a node applies the entry that its log holds and that all nodes commit (§5.4.3).
 * Within an incarnation, it must apply entries in order, once each, and only after they are
 * committed.
 */
export function checkAppliedEntry(
  report: ViolationCallback,
  committed: CommittedEntries,
  view: NodeStateMirror,
  entry: Entry,
): void {
  const { node, log, applied, commitIndex } = view;
  view.applied = entry.index;
  if (entry.index !== applied + 1) {
    const order =
      entry.index <= applied
        ? 'so the entry is repeated or out of order'
        : 'so it skipped the entries in between';
    const explanation = `${node} applied ${formatPosition(entry)} after index ${applied}, ${order}`;
    report('applied-never-back', [node], explanation);
  } else if (entry.index > commitIndex) {
    const explanation = `${node} applied ${formatPosition(entry)}, but its commit index is ${commitIndex}`;
    report('applied-never-back', [node], explanation);
  } else if (log.entryAt(entry.index) !== entry) {
    const there = log.termAt(entry.index);
    const explanation =
      `${node} applied ${formatPosition(entry)}, but its log has ` +
      `${there === undefined ? 'nothing' : `an entry of term ${there}`} at that index`;
    report('state-machine-safety', [node], explanation);
  } else {
    const before = committed.entryAt(entry.index);
    if (before === undefined || before.term === entry.term) return;
    const other = committed.firstCommitterOf(entry.index) ?? node;
    const explanation = `${node} applied ${formatPosition(entry)}, where ${other} had committed ${formatPosition(before)}`;
    report('state-machine-safety', other === node ? [node] : [other, node], explanation);
  }
}
