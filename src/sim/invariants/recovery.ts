import type { RestoredState } from '../../raft/core/core.ts';
import { formatPosition } from './log-view.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';
import type { Incarnation, StopReason, EnvironmentEvent } from '../observer.ts';
import { DiskError } from '../disk/disk.ts';
import type { NodeId } from '../../raft/core/types.ts';

/**
 * Checks that a restarted node recovers everything that was synced, followed only by data that it
 * wrote (Raft §5.1, §5.2, Figure 2: persistent state).
 */
export function checkRecovery(
  report: ViolationCallback,
  view: NodeStateMirror,
  restored: RestoredState,
): void {
  const { node, disk } = view;
  if (disk.tryMatchRecoveredState(restored)) return;
  const { hardState, base, entries } = restored;
  const { hard, log } = disk;
  if (hardState.term < hard.term) {
    const explanation = `${node} synced term ${hard.term} but recovered term ${hardState.term}`;
    return report('disk-term-never-back', [node], explanation);
  }
  const { votedFor } = hard;
  if (hardState.term === hard.term && votedFor !== undefined && hardState.votedFor !== votedFor) {
    const explanation =
      `${node} synced its vote for ${votedFor} in term ${hard.term} but recovered a vote for ` +
      (hardState.votedFor ?? 'nobody');
    return report('vote-kept', [node], explanation);
  }
  for (let index = Math.max(log.base.index, base.index) + 1; index <= log.lastIndex; index++) {
    const synced = log.entryAt(index);
    const found = entries[index - base.index - 1];
    if (synced === undefined || found?.term === synced.term) continue;
    const instead = found === undefined ? 'nothing' : formatPosition(found);
    const explanation = `${node} synced ${formatPosition(synced)} but recovered ${instead} at that index`;
    return report('synced-found-again', [node], explanation);
  }
  const explanation =
    `${node} recovered term ${hardState.term} and a log up to index ` +
    `${base.index + entries.length}, which it never wrote (synced: term ${hard.term}, index ` +
    `${log.lastIndex})`;
  report('synced-found-again', [node], explanation);
}

/** Tracks which disks a fault has damaged or replaced, and checks starts and stops against that. */
export class DiskFaultTracker {
  readonly damaged: Set<NodeId> = new Set();
  /** The nodes that currently have a copy of another node's directory. */
  readonly #copied = new Set<NodeId>();

  onEnvironmentEvent({ kind, node }: EnvironmentEvent): void {
    if (node === undefined) return;
    if (kind === 'bit-flipped') this.damaged.add(node);
    if (kind === 'directory-copied') this.#copied.add(node);
    if (kind === 'directory-given-back') this.#copied.delete(node);
  }

  /** Checks that a starting node is on its own directory (Raft, Figure 2: persistent state). */
  checkStartOnOwnDirectory(report: ViolationCallback, node: NodeId): void {
    if (!this.#copied.has(node)) return;
    report('own-directory', [node], `${node} started on a copy of another node's directory`);
  }

  /**
   * Checks that a node exits only on a disk error and refuses to start only on a damaged disk. Any
   * other stop is a bug. ENOENT does not count as a disk error.
   */
  checkNodeStopIsJustified(
    report: ViolationCallback,
    { node, number }: Incarnation,
    stop: StopReason,
  ): void {
    if (stop.type === 'killed' || stop.type === 'power-failure') return;
    const { error } = stop;
    const cause = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
    if (stop.type === 'refused') {
      if (this.damaged.has(node) || this.#copied.has(node)) return;
      const explanation = `${node} refused to start although no fault damaged its disk (incarnation ${number}): ${cause}`;
      report('node-failed', [node], explanation);
    } else if (!(error instanceof DiskError) || error.code === 'ENOENT') {
      const explanation = `${node} exited unexpectedly in incarnation ${number}: ${cause}`;
      report('node-failed', [node], explanation);
    }
  }
}
