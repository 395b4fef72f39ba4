import { defined } from '../../assert.ts';
import type { Step } from '../anomaly.ts';
import { writtenOrLastReadValue } from '../history.ts';
import { HEAVY_STEP_COST, type Task } from '../task.ts';
import { markOrderOfReads } from './classify.ts';
import type { VisibilityScan } from './order.ts';
import { findEarlierShownWrite } from './sources.ts';

/** A transaction that writes a key, and a read of that key to which the transaction is visible. */
export interface VisibleWriter {
  readonly writer: number;
  readonly read: number;
}

/**
 * Returns the cycle that arises if the writer's value is newer than the one that the read returned.
 *
 * @param otherwise - the cycle that the opposite order of the two values creates, if one is needed
 */
export function* buildMissedWriteCycle(
  scan: VisibilityScan,
  visible: VisibleWriter,
  otherwise?: readonly Step[],
): Task<readonly Step[]> {
  const { history, writes } = scan;
  const { key, before, after } = findConflictingValues(scan, visible);
  const from = writes.owner[visible.read] as number;
  const missed: Step = {
    type: 'read-write',
    from,
    to: visible.writer,
    key,
    before: history.hasRegisters === true ? before : undefined,
    after,
    otherwise,
  };
  return markOrderOfReads(history, [missed, ...(yield* findCausalPath(scan, missed.to, from))]);
}

/** Returns the edge that orders the writer before the source of a register read. */
export function buildWriteOrderEdge(
  scan: VisibilityScan,
  visible: VisibleWriter,
): Extract<Step, { readonly type: 'write-write' }> {
  const { key, before, after } = findConflictingValues(scan, visible);
  const to = scan.writes.owner[scan.reads.source[visible.read] as number] as number;
  return { type: 'write-write', from: visible.writer, to, key, before: after, after: before ?? 0 };
}

/** Returns the value that the read returned, and the last value of the writer. */
function findConflictingValues(
  { history, writes }: VisibilityScan,
  { writer, read }: VisibleWriter,
): { readonly key: number; readonly before: number | undefined; readonly after: number } {
  const key = history.key[read] as number;
  const after = writtenOrLastReadValue(history, writes.findLastWriteRow(writer, key)) as number;
  return { key, before: writtenOrLastReadValue(history, read), after };
}

/**
 * Finds a shortest path of write-read and session edges, by a search backwards from its end. Among
 * single edges it prefers the earliest read, which the weakest level accepts as evidence.
 */
function* findCausalPath(scan: VisibilityScan, first: number, last: number): Task<readonly Step[]> {
  const { history, meter, rank, reads, sessionBefore, writes } = scan;
  /** For each transaction reached: the first edge of its path to `last`. */
  const edgeFrom = new Map<number, Step | undefined>([[last, undefined]]);
  /** The writes and the transactions whose predecessors in a list or session were reached. */
  const [followedWrites, followedSessions] = [new Set<number>(), new Set<number>()];
  const isOnPath = (transaction: number): boolean =>
    transaction >= 0 && (rank[transaction] as number) >= (rank[first] as number);
  // The loop also visits the transactions that it adds to the map.
  for (const to of edgeFrom.keys()) {
    for (let row = history.begin[to] as number; row < (history.end[to] as number); row++) {
      const key = history.key[row] as number;
      let write = reads.source[row] as number;
      for (; write >= 0; write = findEarlierShownWrite(reads, key, write)) {
        const from = writes.owner[write] as number;
        if (!isOnPath(from) || followedWrites.has(write)) break;
        followedWrites.add(write);
        const before = writtenOrLastReadValue(history, write) as number;
        if (!edgeFrom.has(from)) edgeFrom.set(from, { type: 'write-read', from, to, key, before });
        if (meter.chargeSteps(HEAVY_STEP_COST)) yield;
      }
    }
    let from = sessionBefore[to] as number;
    for (; isOnPath(from) && !followedSessions.has(from); from = sessionBefore[from] as number) {
      followedSessions.add(from);
      if (!edgeFrom.has(from)) edgeFrom.set(from, { type: 'session', from, to });
      if (meter.chargeSteps(HEAVY_STEP_COST)) yield;
    }
    if (edgeFrom.has(first)) break;
  }
  const path: Step[] = [];
  for (let at = first; at !== last; at = (path.at(-1) as Step).to) {
    path.push(defined(edgeFrom.get(at), 'no path leads from a visible write to its reader'));
  }
  return path;
}
